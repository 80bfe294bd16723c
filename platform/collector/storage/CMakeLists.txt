# What the stores of metrics, logs and traces have in common.
skerry_library(collector_storage
  SRCS bloom_filter.cc file_remover.cc file_system.cc storage_rule.cc damage.cc
  DEPS skerry::base skerry::disk
  TESTS bloom_filter_test.cc storage_rule_test.cc)
