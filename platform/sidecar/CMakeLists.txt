skerry_library(platform_sidecar
  SRCS caller_headers.cc loopback_api.cc option_checks.cc outgoing_calls.cc relay.cc sidecar.cc sidecar_flags.cc
       sidecar_program.cc
  DEPS skerry::platform_gateway skerry::platform_project skerry::platform_supervisor skerry::auth
       skerry::events_triggers skerry::service
  TESTS relay_test.cc
  TEST_DEPS skerry::grpc_testing skerry::testing)
