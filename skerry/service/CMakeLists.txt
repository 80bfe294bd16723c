# An absolute path keeps a file out of the unity groups, so that only the programs that use it link it.
skerry_library(service
  SRCS service.cc service_options.cc lifecycle/state.cc internal/flags.cc
       lifecycle/configuration.cc lifecycle/request_counts.cc lifecycle/runtime_settings.cc lifecycle/discovery.cc
       lifecycle/grpc_refusal.cc lifecycle/load_shedder.cc
       lifecycle/host_tls_client.cc
       lifecycle/identity_screen.cc lifecycle/start_report.cc lifecycle/submissions.cc compute.cc shards.cc
       lifecycle/admin_port.cc lifecycle/late_start.cc lifecycle/leader.cc lifecycle/own_slot.cc
       lifecycle/recorded_name.cc
       ${CMAKE_CURRENT_SOURCE_DIR}/api_client.cc ${CMAKE_CURRENT_SOURCE_DIR}/database.cc
       ${CMAKE_CURRENT_SOURCE_DIR}/internal/service_jobs.cc
  DEPS skerry::config skerry::discovery skerry::grpc skerry::grpc_services skerry::http skerry::otlp CLI11::CLI11
       skerry::kafka_properties skerry::process skerry::sql skerry::config_centres skerry::schedule skerry::compute
  PRIVATE_DEPS skerry::auth_crypto skerry::durable
  TESTS service_options_test.cc service_test.cc migration_flags_test.cc overload_test.cc boundaries_test.cc
  TEST_DEPS skerry::auth skerry::disk skerry_grpc_testing skerry::testing grpc_signup_proto)
if(SKERRY_BUILD_TESTS)
  skerry_test(service_compute_test SRCS compute_test.cc long_handlers_test.cc compute_guide_test.cc
    DEPS skerry::testing_service skerry_grpc_testing)
  skerry_test(api_client_test SRCS api_client_test.cc DEPS skerry::testing_service)
endif()
skerry_header_samples(service SRC header_samples.cc)

# For services that call Service::queue.
skerry_library(service_queue
  SRCS queues.cc
  DEPS skerry::queue skerry::service)

# For services that call Service::subscribe or Service::publish.
skerry_library(service_events
  SRCS events.cc
  DEPS skerry::events skerry::service
  PRIVATE_DEPS skerry::events_http
  TESTS http_events_test.cc
  TEST_DEPS skerry::testing_service)
