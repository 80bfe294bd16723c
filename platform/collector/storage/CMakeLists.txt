# What the stores of metrics, logs and traces have in common.
skerry_library(collector_storage
  SRCS clock_jumps.cc file_system.cc storage_rule.cc
  DEPS skerry::base
  TESTS clock_jumps_test.cc storage_rule_test.cc)
