skerry_library(cmd_mtls
  SRCS identity_issuer.cc mtls_settings.cc authority_problems.cc
  DEPS skerry::platform_dashboard skerry::platform_settings skerry::config skerry::disk skerry::process
  TESTS mtls_settings_test.cc)
