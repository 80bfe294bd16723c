set(SKERRY_POSTGRES_BIN /usr/lib/postgresql/15/bin CACHE PATH "The directory of the PostgreSQL server for tests")
skerry_library(sql_testing SRCS postgres_server.cc DEPS skerry::test_support PRIVATE_DEPS PkgConfig::libpq)
target_compile_definitions(skerry_sql_testing PRIVATE SKERRY_POSTGRES_BIN="${SKERRY_POSTGRES_BIN}")
