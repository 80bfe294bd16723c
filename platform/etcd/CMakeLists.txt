# The on-disk format of log entries and snapshots.
skerry_proto_library(skerry_platform_etcd_storage
  ROOT ${PROJECT_SOURCE_DIR}
  PROTOS storage.proto
  DEPS skerry_proto_etcd)
skerry_share_headers(skerry_platform_etcd_storage)

skerry_library(platform_etcd
  SRCS
    database_restore.cc server.cc
    api/auth_service.cc api/cluster_service.cc api/health_pages.cc api/json_gateway.cc api/kv_service.cc
    api/lease_service.cc api/lock_service.cc api/maintenance_service.cc api/range_pieces.cc api/watch_service.cc
    state/access_check.cc auth/auth_store.cc auth/credentials.cc auth/key_set.cc auth/password.cc auth/token_table.cc
    backup/bolt_file.cc backup/database_file.cc internal/sha256.cc
    engine/committer.cc engine/election.cc engine/engine.cc engine/engine_metrics.cc engine/watch_session.cc
    protocol/key_range.cc mvcc/mvcc_store.cc
    protocol/errors.cc protocol/request_check.cc
    state/kv_executor.cc state/lease_table.cc state/state_machine.cc
    storage/durable_log.cc storage/snapshot_file.cc storage/snapshot_source.cc
    watch/watch_hub.cc watch/watch_output.cc
    stored_data.cc auth/fixed_login.cc
  DEPS skerry::async skerry::base skerry::disk skerry::grpc skerry::grpc_services skerry::http skerry::net
    skerry::resilience skerry::telemetry skerry_platform_etcd_storage
  PRIVATE_DEPS skerry::auth OpenSSL::Crypto
  TESTS
    server_test.cc
    api/auth_service_test.cc api/health_pages_test.cc api/json_gateway_test.cc api/range_pieces_test.cc
    api/services_test.cc
    state/access_check_test.cc auth/auth_store_test.cc auth/key_set_test.cc auth/password_test.cc auth/secret_test.cc
    auth/token_table_test.cc
    backup/bolt_file_test.cc backup/database_file_test.cc
    engine/election_test.cc engine/engine_lease_test.cc engine/engine_test.cc engine/watch_flood_test.cc
    engine/watch_session_test.cc
    mvcc/compaction_policy_test.cc protocol/key_range_test.cc mvcc/mvcc_store_model_test.cc mvcc/mvcc_store_test.cc
    protocol/request_check_test.cc
    state/kv_executor_test.cc state/kv_model_test.cc state/kv_txn_test.cc state/lease_table_test.cc
    state/state_machine_test.cc
    storage/durable_log_test.cc storage/recovery_model_test.cc storage/snapshot_file_test.cc
    storage/snapshot_source_test.cc
    watch/watch_hub_model_test.cc watch/watch_hub_test.cc watch/watcher_index_test.cc
  TEST_DEPS skerry::testing skerry::sim skerry_grpc_services_proto)
skerry_header_samples(platform_etcd SRC header_samples.cc)

skerry_fuzzer(etcd_database SRC backup/database_fuzzer.cc DEPS skerry::platform_etcd
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/etcd_database)
skerry_fuzzer(etcd_request SRC state/request_fuzzer.cc DEPS skerry::platform_etcd
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/etcd_request)
