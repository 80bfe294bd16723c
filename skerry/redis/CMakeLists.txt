skerry_library(redis
  SRCS client.cc command.cc reply.cc script.cc subscription.cc client/connection.cc client/dispatcher.cc client/node.cc
       client/settings.cc client/topology.cc protocol/command_traits.cc protocol/reply_parser.cc
  DEPS skerry::async skerry::net skerry::resilience skerry::telemetry
  PRIVATE_DEPS skerry::http OpenSSL::Crypto)

if(SKERRY_BUILD_TESTS OR SKERRY_BUILD_BENCHMARKS)
  add_subdirectory(testing)
endif()
