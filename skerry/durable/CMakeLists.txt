skerry_library(durable
  SRCS internal/agenda.cc internal/alarm.cc internal/decisions.cc internal/housekeeping.cc internal/receipt.cc
       internal/rows.cc internal/floor.cc internal/shard_leases.cc internal/retention.cc
  DEPS skerry::resilience skerry::sql skerry::telemetry
  TESTS internal/decisions_test.cc internal/durable_test.cc
  ON_POSTGRES Durable.*
  TEST_DEPS skerry::disk skerry_sql_testing)
