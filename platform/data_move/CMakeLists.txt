skerry_library(platform_data_move
  SRCS data_move.cc platform_line.cc registry_move.cc
       broker/broker_move.cc broker/partition_copy.cc broker/source_broker.cc broker/topic_plan.cc
       database/column_value.cc database/database_move.cc database/empty_schema.cc database/service_database.cc
       database/sqlite_file.cc database/staying_database.cc database/table_copy.cc database/table_plan.cc
       database/target_schema.cc
  DEPS skerry::platform_backup skerry::platform_supervisor skerry::etcd skerry::events skerry::kafka skerry::sql
  PRIVATE_DEPS skerry::platform_etcd skerry::platform_kafka_stored_log skerry::idempotency skerry::process skerry::queue
               skerry::platform_release skerry::saga skerry::schedule skerry_sqlite
  TESTS platform_line_test.cc broker/topic_plan_test.cc database/column_value_test.cc database/table_plan_test.cc)
