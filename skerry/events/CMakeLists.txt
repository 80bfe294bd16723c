# What is kept in the tables of a service is made of these messages.
skerry_proto_library(skerry_events_storage
  ROOT ${PROJECT_SOURCE_DIR}
  PROTOS stored_record.proto)
set_target_properties(skerry_events_storage PROPERTIES EXPORT_NAME events_storage)

if(SKERRY_BUILD_TESTS)
  add_subdirectory(testing)
endif()

skerry_library(events
  SRCS
    attempts.cc bus.cc bus_state.cc cloud_event.cc dead_letter.cc dead_letters.cc event_metrics.cc event_span.cc
    event_time.cc flow.cc group_handler.cc handling.cc inbox.cc keyed_dispatcher.cc offset_tracker.cc ordering.cc
    ordering_guard.cc outbox.cc outbox_relay.cc outbox_store.cc publish.cc record_source.cc record_storage.cc
    subscriber.cc dead_letter_store.cc
  DEPS skerry::async skerry::resilience skerry::kafka skerry::sql skerry::telemetry
  PRIVATE_DEPS skerry_events_storage
  TESTS
    bus_test.cc cloud_event_test.cc dead_letter_test.cc guide_test.cc inbox_test.cc keyed_dispatcher_test.cc
    offset_tracker_test.cc ordering_guard_test.cc ordering_test.cc outbox_relay_test.cc outbox_test.cc
    publish_test.cc subscriber_dead_letter_test.cc subscriber_model_test.cc
    subscriber_ordering_test.cc subscriber_span_test.cc subscriber_test.cc testing/simulated_kafka.cc
  TEST_DEPS skerry::disk skerry::kafka_testing skerry_events_guide_proto protobuf::libprotobuf)

skerry_fuzzer(cloud_event
  SRC cloud_event_fuzzer.cc
  DEPS skerry::events
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/cloud_event)
