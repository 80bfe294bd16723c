shop_service(user
  SRCS sign_in.cc user_changes.cc user_store.cc users.cc set_up.cc
  MAIN main.cc
  TESTS user_changes_test.cc users_test.cc)
target_link_libraries(shop_user PUBLIC skerry::auth)
