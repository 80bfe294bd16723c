skerry_library(platform_backup
  SRCS backup_schedule.cc catalog.cc cut.cc files.cc inventory.cc log_snapshot.cc manifest.cc restore.cc
       sqlite_snapshot.cc stores_file.cc take_backup.cc verify.cc steady_copy.cc saved_releases.cc store.cc
       data_identity.cc store_id.cc shrunk_data.cc retention.cc restic.cc repository.cc
  DEPS skerry::platform_dashboard skerry::platform_etcd skerry::platform_kafka skerry::platform_supervisor
       skerry::platform_terminal skerry::disk skerry::schedule skerry::sql
  PRIVATE_DEPS skerry_sqlite
  TESTS catalog_test.cc log_snapshot_test.cc manifest_test.cc store_test.cc)
skerry_fuzzer(backup_manifest SRC manifest_fuzzer.cc DEPS skerry::platform_backup
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/backup_manifest)
