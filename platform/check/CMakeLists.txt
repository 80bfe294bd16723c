skerry_library(platform_check
  SRCS project_check.cc program_check.cc
  DEPS skerry::platform_collector skerry::platform_gateway skerry::platform_project skerry::platform_settings
       skerry::platform_supervisor skerry::platform_hosting skerry::kafka skerry::otlp skerry::config_centres
  PRIVATE_DEPS skerry::disk skerry::sql
  TESTS project_check_test.cc
  TEST_DEPS skerry::disk)
