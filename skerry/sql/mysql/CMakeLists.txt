skerry_library(sql_mysql
  SRCS columns.cc error.cc login.cc migration.cc mysql_backend.cc mysql_connector.cc mysql_turn.cc pooled_stream.cc
    reply.cc script.cc session.cc session_record.cc statement_text.cc url.cc wire.cc commit_watch.cc argument_forms.cc
    session_settings.cc stored_times.cc
  DEPS skerry::sql
  PRIVATE_DEPS skerry::http skerry::net skerry::telemetry OpenSSL::Crypto
  TESTS protocol_test.cc text_test.cc)
# skerry::sql has only a weak reference to the engine, for which the linker takes nothing from an archive.
target_link_options(skerry_sql_mysql INTERFACE LINKER:--undefined=skerry_mysql_engine)
skerry_fuzzer(sql_mysql SRC mysql_fuzzer.cc DEPS skerry::sql_mysql
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/sql_mysql)
if(SKERRY_BUILD_TESTS)
  skerry_test(sql_without_mysql_test SRCS unlinked_test.cc DEPS skerry::disk skerry::sql)
endif()
