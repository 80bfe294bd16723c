skerry_library(platform_scaling
  SRCS autoscaler.cc served_requests.cc
  DEPS skerry::base
  TESTS autoscaler_test.cc served_requests_test.cc)
skerry_fuzzer(served_requests SRC served_requests_fuzzer.cc DEPS skerry::platform_scaling
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/served_requests)
skerry_header_samples(platform_scaling SRC header_samples.cc)
