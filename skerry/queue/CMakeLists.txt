skerry_library(queue
  SRCS broker.cc internal/untyped_queue.cc storage/envelope.cc storage/kafka_storage.cc storage/kafka_subscription.cc
       storage/partition_progress.cc storage/rabbitmq.cc worker/queue_worker.cc internal/layout.cc
       internal/task_fit.cc storage/lease_table.cc worker/decisions.cc storage/storage.cc storage/memory_storage.cc
       internal/memory_broker.cc outbox/task_outbox.cc outbox/task_relay.cc internal/moved_tasks.cc
       storage/kafka_lanes.cc storage/watchful_member.cc
  DEPS skerry::async skerry::resilience
  PRIVATE_DEPS skerry::amqp skerry::durable skerry::kafka skerry::sql skerry::telemetry
  TESTS queue_test.cc storage/storage_test.cc worker/decisions_test.cc outbox/outbox_test.cc
        internal/moved_tasks_test.cc
  ON_POSTGRES QueueOutbox.*
  TEST_DEPS skerry::kafka skerry::disk skerry::sql skerry::sql_testing protobuf::libprotobuf)
skerry_header_samples(queue SRC header_samples.cc)
skerry_fuzzer(queue SRC queue_fuzzer.cc DEPS skerry::queue CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/queue)
