# Part of skerry::testing. It is a separate target so that the tests of skerry/net do not depend on skerry/http.
skerry_library(testing_tls
  SRCS certificate_authority.cc
  DEPS skerry::net)

skerry_library(testing
  SRCS http.cc
  DEPS skerry::async skerry::http skerry::testing_tls
  TESTS certificate_authority_test.cc eventually_test.cc http_test.cc
  TEST_DEPS skerry::sim)

skerry_library(testing_auth
  SRCS signed_in.cc
  DEPS skerry::testing
  PRIVATE_DEPS skerry::auth_crypto)

skerry_library(testing_queue
  SRCS internal/queue_probe.cc
  DEPS skerry::service_queue skerry::testing_service
  TESTS test_queue_test.cc
  TEST_DEPS skerry::cache)

# A separate target, so that the other helpers do not depend on the whole library.
skerry_library(testing_service
  SRCS test_service.cc
  DEPS skerry::service_events skerry::testing skerry::testing_auth
  PRIVATE_DEPS skerry::disk
  TESTS service_events_test.cc service_flags_test.cc service_openapi_test.cc test_service_test.cc service_jobs_test.cc
        login_guide_test.cc events_guide_test.cc library_guide_test.cc
  ON_POSTGRES ServiceJobs.*
  TEST_DEPS skerry::disk skerry::kafka_testing skerry_events_guide_proto skerry_grpc_testing
            skerry::auth skerry::cache skerry::idempotency skerry_sql_testing)
skerry_header_samples(testing_service SRC header_samples.cc)

# A project links these two to the program that finds its SQL statements.
skerry_library(testing_sql_scan
  SRCS sql_scan/rewrite.cc sql_scan/source_tokens.cc
  DEPS skerry::base
  TESTS sql_scan/rewrite_test.cc)
skerry_library(testing_sql_scan_main
  SRCS sql_scan/main.cc
  DEPS skerry::testing_sql_scan)

skerry_library(testing_sql
  SRCS sql_check.cc
  DEPS skerry::sql skerry::testing_service
  PRIVATE_DEPS skerry::disk)
if(SKERRY_BUILD_TESTS)
  skerry_test(sql_check_test SRCS sql_check_test.cc DEPS skerry::disk skerry::sql_testing skerry::testing_sql
    ON_POSTGRES *)
  skerry_add_checked_sql(sql_check_test SOURCES testing/planted_sql.cc)
  target_compile_definitions(sql_check_test PRIVATE
    SKERRY_PLANTED_SQL="${CMAKE_CURRENT_SOURCE_DIR}/testing/planted_sql.cc")
endif()
