shop_service(risk
  SRCS risk.cc
  MAIN main.cc
  TESTS risk_test.cc
  TEST_DEPS skerry::testing_service)
target_link_libraries(shop_risk PUBLIC skerry::service_events)
