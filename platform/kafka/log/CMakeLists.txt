# What the log keeps besides batches of records is made of these messages.
skerry_proto_library(skerry_platform_kafka_log_storage
  ROOT ${PROJECT_SOURCE_DIR}
  PROTOS storage.proto)
skerry_share_headers(skerry_platform_kafka_log_storage)

skerry_library(platform_kafka_log
  SRCS
    active_segment.cc append_watch.cc batch_reader.cc commit.cc commit_queue.cc durable_log.cc entry.cc log_state.cc
    log_store.cc offset_table.cc partition_log.cc producer_table.cc rewriting.cc segment_file.cc segment_index.cc
    topic_config.cc write_planner.cc compaction.cc compaction_policy.cc retention.cc
  DEPS skerry::async skerry::base skerry::disk skerry::platform_kafka_errors skerry::telemetry
       skerry::platform_kafka_records skerry::platform_kafka_sasl skerry_platform_kafka_log_storage
  TESTS
    append_watch_test.cc commit_queue_test.cc durable_log_test.cc entry_test.cc log_store_concurrency_test.cc
    log_store_fault_test.cc log_store_read_test.cc log_store_test.cc lru_cache_test.cc offset_table_test.cc
    partition_log_test.cc producer_table_test.cc recovery_model_test.cc rewriting_test.cc segment_index_test.cc
    topic_config_test.cc compaction_model_test.cc compaction_test.cc)

skerry_fuzzer(kafka_log SRC log_fuzzer.cc DEPS skerry::platform_kafka_log
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/kafka_log)
