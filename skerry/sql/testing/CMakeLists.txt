find_path(SKERRY_POSTGRES_BIN initdb HINTS /usr/lib/postgresql PATH_SUFFIXES 15/bin 16/bin 17/bin 18/bin PATHS ENV PATH
  DOC "The directory of the PostgreSQL server for tests")
skerry_library(sql_testing SRCS postgres_server.cc DEPS skerry::test_support skerry::sql_mysql
  PRIVATE_DEPS PkgConfig::libpq)
target_compile_definitions(skerry_sql_testing PRIVATE SKERRY_POSTGRES_BIN="${SKERRY_POSTGRES_BIN}")
