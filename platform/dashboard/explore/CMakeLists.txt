skerry_library(dashboard_explore
  SRCS call_target.cc catalog_routes.cc log_routes.cc request_routes.cc
  DEPS skerry::platform_dashboard_api skerry::grpc_services skerry::telemetry
  TESTS catalog_routes_test.cc
  TEST_DEPS skerry::grpc_testing skerry::testing)
