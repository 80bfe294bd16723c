skerry_library(collector_profiles
  SRCS allocation_totals.cc profile_api.cc profile_query.cc profile_recorder.cc profile_store.cc profiles_part.cc
       ../telemetry_keys/profiles_settings.cc
  DEPS skerry::collector_logs_api skerry::collector_storage skerry::discovery skerry::profile
  TESTS profile_api_test.cc profile_recorder_test.cc profile_store_test.cc
  TEST_DEPS skerry::sim skerry::testing)
