skerry_library(platform_check
  SRCS project_check.cc edition_advice.cc
  DEPS skerry::platform_collector skerry::platform_gateway skerry::platform_project skerry::platform_settings
       skerry::platform_supervisor skerry::platform_hosting skerry::kafka skerry::otlp skerry::config_centres
  TESTS project_check_test.cc edition_test.cc
  TEST_DEPS skerry::disk)
