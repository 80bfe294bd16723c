# Systems and programs under simulation, with many seeds: ./dev sim runs these alone, with more of them.
set_directory_properties(PROPERTIES LABELS sim)
skerry_test(http_simulation_test SRCS http_limits_test.cc http_pool_test.cc
  DEPS skerry::http skerry::sim TIMEOUT 1200 LONG_FORM)
skerry_test(async_simulation_test SRCS channel_test.cc scope_test.cc DEPS skerry::sim TIMEOUT 1200 LONG_FORM)
skerry_test(cache_simulation_test SRCS cache_test.cc DEPS skerry::cache skerry::sim TIMEOUT 1200 LONG_FORM)
skerry_test(events_simulation_test SRCS events_test.cc ../../skerry/events/testing/simulated_kafka.cc
  DEPS skerry::disk skerry::events skerry::sim skerry_sql_testing protobuf::libprotobuf TIMEOUT 1200 LONG_FORM)
skerry_test(redis_simulation_test SRCS redis_model.cc redis_test.cc
  DEPS skerry::redis skerry::sim TIMEOUT 1200 LONG_FORM)
skerry_test(queue_simulation_test SRCS queue_model.cc queue_test.cc
  DEPS skerry::kafka skerry::queue skerry::sim skerry::telemetry TIMEOUT 1200 LONG_FORM)
