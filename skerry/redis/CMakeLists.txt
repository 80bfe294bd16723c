skerry_library(redis
  SRCS client.cc command.cc reply.cc script.cc subscription.cc client/connection.cc client/dispatcher.cc client/node.cc
       client/settings.cc client/topology.cc protocol/command_traits.cc protocol/reply_parser.cc
       routing/informants.cc routing/primary_choice.cc routing/remedy.cc routing/slots.cc lock.cc stream_group.cc
  DEPS skerry::async skerry::net skerry::resilience skerry::telemetry
  PRIVATE_DEPS skerry::http OpenSSL::Crypto
  TESTS redis_test.cc routing/routing_test.cc)
skerry_header_samples(redis SRC header_samples.cc)

skerry_fuzzer(redis SRC redis_fuzzer.cc DEPS skerry::redis CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/redis)

if(SKERRY_BUILD_TESTS OR SKERRY_BUILD_BENCHMARKS)
  add_subdirectory(testing)
endif()
