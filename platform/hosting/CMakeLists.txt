skerry_library(platform_hosting
  SRCS drain_timeout.cc endpoints_file.cc gateway_events.cc port_access.cc registry_access.cc server_process.cc
       gateway_registry.cc users_file.cc stop_signals.cc service_login.cc
  DEPS skerry::platform_gateway skerry::auth skerry::config skerry::discovery skerry::disk skerry::events
       skerry::events_triggers skerry::kafka skerry::otlp skerry::process
  TESTS endpoints_file_test.cc port_access_test.cc)
skerry_header_samples(platform_hosting SRC header_samples.cc)
