skerry_library(idempotency
  SRCS idempotent.cc internal/key_schema.cc storage/key_table.cc storage/tenant_marks.cc
  DEPS skerry::auth skerry::durable skerry::http skerry::sql
  TESTS idempotent_test.cc
  ON_POSTGRES Idempotent.*
  TEST_DEPS skerry::disk skerry::testing_auth skerry_sql_testing skerry_grpc_testing)
skerry_header_samples(idempotency SRC header_samples.cc)
