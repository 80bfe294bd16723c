# Separate from the client, so that programs that only pass properties on do not link librdkafka.
skerry_library(kafka_properties
  SRCS properties.cc
  DEPS skerry::base)

skerry_library(kafka
  SRCS
    admin.cc admin_core.cc assigned_partitions.cc commit_queue.cc consumer.cc consumer_core.cc consumer_serve.cc
    consumer_wire.cc doorbell.cc errors.cc instance.cc library.cc producer.cc producer_core.cc producer_serve.cc
    producer_wire.cc read_range.cc record.cc settings.cc
  DEPS skerry::async skerry::kafka_properties skerry::resilience skerry::telemetry
  PRIVATE_DEPS PkgConfig::rdkafka
  TESTS
    admin_test.cc commit_queue_test.cc consumer_fault_test.cc consumer_pause_test.cc consumer_rebalance_test.cc
    consumer_test.cc errors_test.cc producer_fault_test.cc producer_test.cc instance_test.cc properties_test.cc
  TEST_DEPS skerry::disk skerry::kafka_testing PkgConfig::rdkafka)
if(TARGET skerry_tsan_librdkafka)
  target_link_libraries(skerry_kafka INTERFACE $<BUILD_INTERFACE:$<TARGET_OBJECTS:skerry_tsan_librdkafka>>)
endif()
if(SKERRY_BUILD_TESTS)
  add_subdirectory(testing)
endif()
