skerry_library(amqp
  SRCS client.cc consumer.cc delivery.cc message.cc connection/connection.cc connection/declarations.cc
       connection/link.cc connection/session.cc connection/settings.cc protocol/frames.cc protocol/methods.cc
       protocol/wire.cc
  DEPS skerry::async
  PRIVATE_DEPS skerry::http skerry::net skerry::resilience skerry::telemetry
  TESTS amqp_test.cc
  TEST_DEPS skerry::testing)
skerry_header_samples(amqp SRC header_samples.cc)
skerry_fuzzer(amqp SRC amqp_fuzzer.cc DEPS skerry::amqp CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/amqp)

if(SKERRY_BUILD_TESTS OR SKERRY_BUILD_BENCHMARKS)
  add_subdirectory(testing)
endif()
