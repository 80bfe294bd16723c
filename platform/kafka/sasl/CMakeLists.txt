skerry_library(platform_kafka_sasl
  SRCS login.cc scram.cc
  DEPS skerry::auth_crypto skerry::base skerry::platform_kafka_errors
  PRIVATE_DEPS OpenSSL::Crypto
  TESTS login_test.cc)

skerry_fuzzer(kafka_login SRC login_fuzzer.cc DEPS skerry::platform_kafka_sasl
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/kafka_login)
