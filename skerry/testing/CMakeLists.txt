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
        login_guide_test.cc
  ON_POSTGRES ServiceJobs.*
  TEST_DEPS skerry::disk skerry::kafka_testing skerry_events_guide_proto skerry_grpc_testing
            skerry::auth skerry::cache skerry_sql_testing)
skerry_header_samples(testing_service SRC header_samples.cc)
