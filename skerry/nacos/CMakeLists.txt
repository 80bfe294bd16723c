skerry_library(nacos
  SRCS internal/client.cc internal/documents.cc internal/envelope.cc internal/http_api.cc internal/naming.cc
       internal/session.cc internal/settings.cc
  DEPS skerry::http
  PRIVATE_DEPS skerry::grpc OpenSSL::Crypto
  TESTS internal/client_test.cc
  TEST_DEPS skerry::disk skerry::nacos_testing skerry::sim skerry::testing_tls)

skerry_fuzzer(nacos_envelope SRC internal/envelope_fuzzer.cc DEPS skerry::nacos
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/nacos_envelope)

if(SKERRY_BUILD_TESTS)
  add_subdirectory(testing)
endif()
