skerry_library(platform_identity
  SRCS authority_problems.cc identity_issuer.cc
  DEPS skerry::platform_dashboard_api skerry::platform_project skerry::disk skerry::process)
