skerry_library(service
  SRCS admin_routes.cc call_report.cc readiness.cc service.cc service_options.cc service_run.cc service_state.cc
       task_report.cc tls_files.cc process_options.cc
  DEPS skerry::config skerry::discovery skerry::grpc skerry::grpc_services skerry::http skerry::otlp CLI11::CLI11
       skerry::kafka_properties
  TESTS admin_routes_test.cc readiness_test.cc service_options_test.cc service_test.cc
  TEST_DEPS skerry::disk skerry_grpc_testing skerry::net_testing)
