shop_service(points
  SRCS points.cc points_commands.cc points_store.cc set_up.cc
  MAIN main.cc
  TESTS points_commands_test.cc points_events_test.cc points_store_test.cc points_test.cc)
