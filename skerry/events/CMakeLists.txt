# What is kept in the tables of a service is made of these messages.
skerry_proto_library(skerry_events_storage
  ROOT ${PROJECT_SOURCE_DIR}
  PROTOS stored_record.proto)
skerry_share_headers(skerry_events_storage)
set_target_properties(skerry_events_storage PROPERTIES EXPORT_NAME events_storage)

if(SKERRY_BUILD_TESTS)
  add_subdirectory(testing)
endif()

skerry_library(events
  SRCS bus.cc cloud_event.cc dead_letter.cc dead_letters.cc inbox.cc outbox.cc publish.cc subscribe.cc bus/state.cc
       bus/dead_letter_writer.cc storage/record_storage.cc outbox/relay.cc outbox/store.cc subscriber/attempts.cc
       subscriber/group_handler.cc subscriber/handling.cc subscriber/keyed_dispatcher.cc subscriber/offset_tracker.cc
       subscriber/ordering.cc subscriber/ordering_guard.cc subscriber/record_source.cc subscriber/subscriber.cc
       subscriber/database_check.cc telemetry/flow.cc telemetry/metrics.cc telemetry/span.cc bus/memory_bus.cc
       bus/missing_topics.cc bus/subscriptions.cc service_bus.cc subscriber/plain_record.cc replays.cc
       replay/publishing_guard.cc subscriber/replay_control.cc replay/replay_format.cc subscriber/retry_gate.cc
       subscriber/retry_queue.cc dead_letters/retry_topic.cc delayed/schedule.cc schema.cc schemas.cc
       schema/schema_check.cc internal/contract.cc internal/schema_fields.cc bus/pruning.cc
       dead_letters/letter_format.cc internal/resolutions.cc
       internal/waiting_events.cc schema/schema_topic.cc subscriber/data_fit.cc
       subscriber/moved_keys.cc dead_letters/redrive_router.cc bus/partition_watch.cc dead_letters/redrive_forwarder.cc
       internal/key_placement.cc internal/group_pause.cc subscriber/pause_watch.cc outbox/retry_requests.cc
       storage/tables.cc internal/event_gaps.cc replay/checkpoint.cc subscriber/checkpoints.cc
       internal/event_tables.cc internal/moved_events.cc outbox/failure_log.cc subscriber/batcher.cc
       dead_letters/overtaking.cc
  DEPS skerry::async skerry::durable skerry::resilience skerry::kafka skerry::sql skerry::telemetry
  PRIVATE_DEPS skerry_events_storage
  TESTS bus_test.cc cloud_event_test.cc dead_letter_test.cc guide_test.cc inbox_test.cc outbox_test.cc publish_test.cc
        outbox/relay_test.cc subscriber/dead_letter_test.cc subscriber/keyed_dispatcher_test.cc subscriber/model_test.cc
        subscriber/offset_tracker_test.cc subscriber/ordered_delivery_test.cc subscriber/ordering_guard_test.cc
        subscriber/ordering_test.cc subscriber/span_test.cc subscriber/subscriber_test.cc testing/simulated_kafka.cc
        replay/replay_test.cc subscriber/retry_test.cc delayed/schedule_test.cc schema_test.cc
        subscriber/data_fit_test.cc subscriber/held_key_test.cc subscriber/interruption_test.cc
        internal/waiting_events_test.cc subscriber/checkpoints_test.cc internal/moved_events_test.cc
        subscriber/batch_test.cc subscriber/conflict_test.cc
  ON_POSTGRES InboxTest.*:OrderingGuardTest.*:Outbox*:Subscriber*:BusTest.handles_every*
  TEST_DEPS skerry::disk skerry_sql_testing skerry::kafka_testing skerry_events_guide_proto protobuf::libprotobuf)

if(SKERRY_BUILD_TESTS AND SKERRY_SANITIZE MATCHES address)
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_SOURCE_DIR}/testing/mock_leak.cmake)
endif()

skerry_fuzzer(cloud_event
  SRC cloud_event_fuzzer.cc
  DEPS skerry::events
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/cloud_event)
skerry_header_samples(events SRC header_samples.cc)

add_subdirectory(http)
