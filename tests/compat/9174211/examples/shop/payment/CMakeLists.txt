shop_service(payment
  SRCS payment_commands.cc payment_store.cc payments.cc
  MAIN main.cc
  TESTS payment_commands_test.cc payment_store_test.cc payments_test.cc)
