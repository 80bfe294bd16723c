skerry_library(platform_child
  SRCS executable.cc process.cc
  DEPS skerry::async skerry::base
  TESTS process_test.cc)
skerry_test_on_old_kernel(platform_child Process.*)
skerry_header_samples(platform_child SRC header_samples.cc)
