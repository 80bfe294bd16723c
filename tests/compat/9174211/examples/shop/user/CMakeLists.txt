shop_service(user
  SRCS user_changes.cc user_store.cc users.cc
  MAIN main.cc
  TESTS user_changes_test.cc users_test.cc)
