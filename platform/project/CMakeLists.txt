skerry_library(platform_project
  SRCS service_keys/check_entry.cc mtls_and_policy_keys/mtls_settings.cc name_pairs.cc platform_keys/platform_entry.cc
       project_file.cc service_keys/scale_entry.cc service_keys/service_entry.cc service_keys/sidecar_entry.cc
       service_keys/supervision.cc service_keys/process_rules.cc trigger_keys/triggers.cc
       kubernetes_keys/kubernetes_entry.cc backup_keys/backup_entry.cc combinations/unused_keys.cc
  DEPS skerry::platform_collector skerry::platform_gateway skerry::platform_hosting skerry::platform_scaling
       skerry::platform_settings skerry::config skerry::discovery skerry::events_triggers skerry::kafka_properties
       skerry::process skerry::schedule
  TESTS mtls_and_policy_keys/mtls_settings_test.cc project_file_test.cc trigger_keys/triggers_test.cc
  TEST_DEPS skerry::disk)
