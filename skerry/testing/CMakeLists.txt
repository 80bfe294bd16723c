# Part of skerry::testing. It is a separate target so that the tests of skerry/net do not depend on skerry/http.
skerry_library(testing_tls
  SRCS certificate_authority.cc
  DEPS skerry::net
  PRIVATE_DEPS OpenSSL::Crypto)

skerry_library(testing
  SRCS http.cc
  DEPS skerry::async skerry::http skerry::testing_tls
  TESTS certificate_authority_test.cc eventually_test.cc http_test.cc
  TEST_DEPS skerry::sim)
skerry_header_samples(testing SRC header_samples.cc)
