skerry_library(service
  SRCS admin_routes.cc readiness.cc service.cc service_options.cc service_run.cc tls_files.cc
       internal/process_options.cc lifecycle/state.cc reports/call_report.cc reports/task_report.cc
  DEPS skerry::config skerry::discovery skerry::grpc skerry::grpc_services skerry::http skerry::otlp CLI11::CLI11
       skerry::kafka_properties
  TESTS admin_routes_test.cc readiness_test.cc service_options_test.cc service_test.cc
  TEST_DEPS skerry::disk skerry_grpc_testing skerry::net_testing)
