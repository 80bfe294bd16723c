# What the stores of metrics, logs and traces have in common.
skerry_library(collector_storage
  SRCS clock_jumps.cc space_floor.cc
  DEPS skerry::base
  TESTS clock_jumps_test.cc)
