skerry_library(cmd_sidecar
  SRCS loopback_api.cc outgoing_calls.cc relay.cc sidecar_command.cc sidecar_program.cc sidecar_settings.cc
       caller_headers.cc option_checks.cc
  DEPS skerry::auth skerry::cmd skerry::events_triggers skerry::service
  TESTS relay_test.cc ../project/triggers_test.cc
  TEST_DEPS skerry::grpc_testing skerry::testing)
