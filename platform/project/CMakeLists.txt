skerry_library(platform_project
  SRCS check_entry.cc mtls_settings.cc name_pairs.cc platform_entry.cc project_file.cc scale_entry.cc service_entry.cc
       sidecar_entry.cc supervision.cc triggers.cc
  DEPS skerry::platform_collector skerry::platform_gateway skerry::platform_hosting skerry::platform_scaling
       skerry::platform_settings skerry::config skerry::discovery skerry::events_triggers skerry::kafka_properties
       skerry::process
  TESTS mtls_settings_test.cc project_file_test.cc triggers_test.cc
  TEST_DEPS skerry::disk)
