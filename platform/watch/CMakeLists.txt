skerry_library(platform_watch
  SRCS secret_hiding.cc
  DEPS skerry::base
  PRIVATE_DEPS skerry_re2
  TESTS secret_hiding_test.cc)
