skerry_test(postgres_test ONE_PROCESS TIMEOUT 1200
  SRCS fault_test.cc guide_test.cc protocol_test.cc query_test.cc reconfigure_test.cc shared_reads_test.cc
       telemetry_test.cc
  DEPS skerry::sql skerry::sql_testing skerry::telemetry skerry::testing)
