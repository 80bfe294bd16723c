shop_service(payment
  SRCS payment_commands.cc payment_store.cc payments.cc set_up.cc
  MAIN main.cc
  TESTS payment_commands_test.cc payment_store_test.cc payments_test.cc)

add_executable(shop-payment-faulty faulty_release.cc)
target_link_libraries(shop-payment-faulty PRIVATE skerry::service skerry::sql_mysql)
skerry_use_pch(shop-payment-faulty)
