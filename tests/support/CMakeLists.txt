# Child processes, ports and a fault proxy for the tests and benchmarks that run real servers.
skerry_library(test_support
  SRCS child_process.cc fault_proxy.cc ports.cc
  DEPS skerry::base skerry::disk
  TESTS support_test.cc)
