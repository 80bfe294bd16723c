# Every service has DatabaseOptions. Outside the unity groups, options.cc does not link the engines for that.
skerry_library(sql
  SRCS database.cc executor.cc row.cc transaction.cc types.cc backend/transaction_turn.cc
    internal/database_clock.cc
    sqlite/connection.cc sqlite/error.cc sqlite/pool.cc sqlite/sqlite_backend.cc sqlite/writer.cc
    postgres/cancel.cc pool/connector.cc postgres/error.cc postgres/hosts.cc postgres/postgres_backend.cc
    postgres/postgres_listener.cc postgres/postgres_turn.cc postgres/session.cc pool/session_pool.cc
    pool/pool_metrics.cc pool/socket_watch.cc postgres/statement_text.cc backend/text_format.cc
    postgres/libpq.cc sqlite/wal_reset_guard.cc backend/error_marks.cc backend/lists.cc backend/tokens.cc
    sqlite/adapted_text.cc sqlite/decimals.cc sqlite/foreign_keys.cc sqlite/rollback_watch.cc
    backend/hazard.cc sqlite/migration_script.cc postgres/migration_script.cc postgres/timelines.cc
    query.cc backend/binding.cc backend/slow_query.cc migration_set.cc migration/file_name.cc migration/folder.cc
    migration/steps.cc migration/script.cc migration/ledger.cc migration/stepwise.cc migration/migrator.cc patch.cc
    backend/unique_key.cc pool/pooled_backend.cc pool/pooled_turn.cc postgres/postgres_connector.cc
    internal/portable_script.cc upsert.cc postgres/transport.cc postgres/wire.cc postgres/shared_reads.cc
    pool/call_span.cc backend/typed_value.cc backend/parameter_uses.cc postgres/argument_types.cc
    backend/unreadable.cc backend/outline.cc sqlite/argument_forms.cc backend/wait_span.cc
    internal/statement_check.cc sqlite/added_column.cc ${CMAKE_CURRENT_SOURCE_DIR}/options.cc
  DEPS skerry::async
  PRIVATE_DEPS skerry::net skerry::resilience skerry::telemetry OpenSSL::SSL ${CMAKE_DL_LIBS} skerry_sqlite
  TESTS at_once_test.cc database_test.cc migrations_test.cc text_test.cc transaction_test.cc
    sqlite/wal_reset_guard_test.cc arguments_test.cc errors_test.cc hazards_test.cc query_test.cc migration_set_test.cc
    differential_test.cc postgres/wire_test.cc mapping_test.cc backend/wait_span_test.cc
  TEST_DEPS skerry::disk skerry::sql_testing skerry::telemetry skerry_sqlite
  ON_POSTGRES QueryTest.*:MigrationSetTest.*)
if(SKERRY_BUILD_TESTS)
  skerry_add_migrations(sql_test NAME compiled_migrations FILES
    testing/migrations/0001_notes.up.sql testing/migrations/0001_notes.down.sql testing/migrations/0002_utf16.sql)
  # Another set with the same name, as that of a second service in one test.
  add_library(sql_test_neighbour STATIC testing/neighbour_migrations.cc)
  target_link_libraries(sql_test_neighbour PRIVATE skerry::sql)
  skerry_add_migrations(sql_test_neighbour NAME compiled_migrations FILES testing/migrations/0001_notes.up.sql)
  skerry_add_migrations(sql_test_neighbour NAME declared_migrations FILES testing/migrations/0001_notes.up.sql)
  target_link_libraries(sql_test PRIVATE sql_test_neighbour)
  target_compile_definitions(sql_test PRIVATE SKERRY_TEST_MIGRATIONS="${CMAKE_CURRENT_SOURCE_DIR}/testing/migrations")
endif()
# Only its headers: libpq is loaded at run time, so the installed package does not depend on it.
target_include_directories(skerry_sql SYSTEM PRIVATE ${libpq_INCLUDE_DIRS})
if(SKERRY_STATIC_LIBRARIES)
  target_compile_definitions(skerry_sql PRIVATE SKERRY_STATIC_LIBPQ)
  target_link_libraries(skerry_sql PRIVATE skerry_libpq)
endif()
skerry_misuse_test(sql SRC sql_misuse.cc)
skerry_header_samples(sql SRC header_samples.cc)
skerry_fuzzer(sql_text SRC text_fuzzer.cc DEPS skerry::sql CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/sql_text)
skerry_fuzzer(sql_postgres SRC postgres/postgres_fuzzer.cc DEPS skerry::sql
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/sql_postgres)
skerry_fuzzer(sql_migration SRC migration_fuzzer.cc DEPS skerry::sql
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/sql_migration)

add_subdirectory(mysql)
if(SKERRY_BUILD_TESTS OR SKERRY_BUILD_BENCHMARKS)
  add_subdirectory(testing)
endif()
if(SKERRY_BUILD_TESTS)
  skerry_test(sql_models_test SRCS models_test.cc DEPS skerry::disk skerry::sql skerry::sql_testing ON_POSTGRES *)
endif()
