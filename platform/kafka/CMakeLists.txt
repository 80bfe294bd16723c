# The Kafka protocol over one durable log. protocol/ and the state machine of group/ are pure.
# The error codes and the record batches are separate libraries, because log/ uses them too.
skerry_library(platform_kafka_errors
  SRCS protocol/error_code.cc protocol/errors.cc
  DEPS skerry::base
  TESTS protocol/error_code_test.cc protocol/errors_test.cc)

skerry_library(platform_kafka_records
  SRCS protocol/compression.cc protocol/record_batch.cc protocol/records.cc protocol/wire.cc
  DEPS skerry::base skerry::platform_kafka_errors
  PRIVATE_DEPS PkgConfig::lz4 Snappy::snappy PkgConfig::zstd ZLIB::ZLIB)

add_subdirectory(sasl)
add_subdirectory(log)

skerry_library(platform_kafka
  SRCS
    server.cc
    broker/acceptor.cc broker/broker_metrics.cc broker/cluster.cc broker/configs.cc broker/connection.cc
    broker/dispatch.cc broker/fetch.cc broker/frame_reader.cc broker/group_tools.cc broker/groups.cc
    broker/list_offsets.cc broker/metadata.cc broker/offsets.cc broker/produce.cc broker/topics.cc
    group/group.cc group/group_calls.cc group/group_coordinator.cc group/group_members.cc group/group_table.cc
    protocol/api_key.cc protocol/header.cc
    broker/security.cc broker/topic_ids.cc broker/users.cc stored_data.cc group/subscription.cc
  DEPS skerry::async skerry::base skerry::disk skerry::net skerry::platform_kafka_errors skerry::platform_kafka_log
       skerry::platform_kafka_records skerry::platform_kafka_sasl skerry::telemetry
  TESTS
    broker/connection_test.cc broker/fetch_test.cc broker/frame_reader_test.cc broker/groups_test.cc
    broker/list_offsets_test.cc broker/metadata_test.cc broker/produce_test.cc broker/topics_test.cc
    group/group_commit_test.cc group/group_coordinator_test.cc group/group_join_test.cc group/group_leave_test.cc
    group/group_members_test.cc group/group_session_test.cc group/group_simulation_test.cc group/group_static_test.cc
    group/group_sync_test.cc group/group_table_test.cc
    protocol/compression_test.cc protocol/header_test.cc protocol/messages_test.cc protocol/record_batch_test.cc
    protocol/wire_test.cc
    testing/group_simulation.cc
    broker/security_test.cc broker/topic_ids_test.cc broker/broker_limits_test.cc broker/refusals_test.cc
    group/subscription_test.cc)
# Apart from the server, which needs no Kafka client.
skerry_library(platform_kafka_stored_log
  SRCS stored_log.cc
  DEPS skerry::disk skerry::kafka
  PRIVATE_DEPS skerry::platform_kafka_log skerry::platform_kafka_records)
skerry_header_samples(platform_kafka SRC header_samples.cc)

skerry_fuzzer(kafka_request SRC protocol/request_fuzzer.cc DEPS skerry::platform_kafka
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/kafka_request)
skerry_fuzzer(kafka_record_batch SRC protocol/record_batch_fuzzer.cc DEPS skerry::platform_kafka
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/kafka_record_batch)
