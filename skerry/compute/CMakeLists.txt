skerry_library(compute
  SRCS pool.cc threads/pool_threads.cc threads/pool_call.cc internal/resource_state.cc callback.cc
  DEPS skerry::async
  PRIVATE_DEPS skerry::resilience skerry::telemetry
  TESTS pool_test.cc batcher_test.cc resource_test.cc callback_test.cc
  TEST_DEPS skerry::resilience skerry::sim skerry::telemetry)
skerry_header_samples(compute SRC header_samples.cc)
