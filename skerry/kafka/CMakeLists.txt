# Separate from the client, so that programs that only pass properties on do not link librdkafka.
skerry_library(kafka_properties
  SRCS properties.cc
  DEPS skerry::base)

skerry_library(kafka
  SRCS admin.cc consumer.cc producer.cc record.cc admin/core.cc admin/read_range.cc consumer/assigned_partitions.cc
       consumer/commit_queue.cc consumer/core.cc consumer/unassigned_topics.cc consumer/wire.cc librdkafka/doorbell.cc
       librdkafka/errors.cc librdkafka/instance.cc librdkafka/library.cc librdkafka/settings.cc producer/core.cc
       producer/wire.cc internal/json_fit.cc internal/record_sender.cc internal/topic_limit.cc
       librdkafka/credential_watch.cc internal/partitioner.cc internal/property_names.cc internal/moved_offsets.cc
       internal/topic_changes.cc
  DEPS skerry::async skerry::kafka_properties skerry::resilience skerry::telemetry
  PRIVATE_DEPS skerry::net PkgConfig::rdkafka
  TESTS admin_test.cc consumer_test.cc producer_test.cc properties_test.cc consumer/commit_queue_test.cc
        consumer/fault_test.cc consumer/pause_test.cc consumer/rebalance_test.cc librdkafka/errors_test.cc
        librdkafka/instance_test.cc producer/fault_test.cc librdkafka/credential_watch_test.cc
        internal/moved_offsets_test.cc
  TEST_DEPS skerry::disk skerry::kafka_testing skerry::test_support PkgConfig::rdkafka)
if(TARGET skerry_tsan_librdkafka)
  target_link_libraries(skerry_kafka INTERFACE $<BUILD_INTERFACE:$<TARGET_OBJECTS:skerry_tsan_librdkafka>>)
endif()
if(SKERRY_BUILD_TESTS)
  add_subdirectory(testing)
endif()
skerry_header_samples(kafka SRC header_samples.cc)
