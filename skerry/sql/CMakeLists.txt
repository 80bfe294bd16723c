skerry_library(sql
  SRCS database.cc row.cc sqlite/connection.cc sqlite/error.cc sqlite/pool.cc sqlite/writer.cc
  DEPS skerry::async
  PRIVATE_DEPS SQLite::SQLite3
  TESTS at_once_test.cc database_test.cc guide_test.cc migrations_test.cc transaction_test.cc
  TEST_DEPS skerry::disk)
skerry_misuse_test(sql SRC sql_misuse.cc)
skerry_header_samples(sql SRC header_samples.cc)
