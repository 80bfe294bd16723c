# On its own, so that services can decrypt their configuration without linking the rest.
skerry_library(auth_crypto
  SRCS internal/crypto.cc
  DEPS skerry::base
  PRIVATE_DEPS OpenSSL::Crypto)

skerry_library(auth
  SRCS api_keys.cc authenticator.cc basic_authenticator.cc claims.cc guard.cc identity.cc identity_headers.cc
       identity_provider.cc introspection.cc jwt.cc jwt_authenticator.cc key.cc password.cc policy.cc
       internal/bcrypt.cc internal/identity_cache.cc internal/provider_client.cc internal/port_guard.cc
       internal/claim_positions.cc caller.cc internal/guarded_request.cc internal/key_copy.cc
  DEPS skerry::auth_crypto skerry::grpc skerry::http
  PRIVATE_DEPS skerry::disk skerry::etcd skerry_crypt OpenSSL::Crypto
  TESTS authenticator_test.cc guide_test.cc jwt_test.cc caller_test.cc
  TEST_DEPS skerry::grpc_testing skerry::testing skerry::testing_auth)
skerry_header_samples(auth SRC header_samples.cc)

skerry_fuzzer(jwt SRC jwt_fuzzer.cc DEPS skerry::auth CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/jwt)
target_include_directories(skerry_auth SYSTEM PRIVATE ${SKERRY_CRYPT_HEADERS})
