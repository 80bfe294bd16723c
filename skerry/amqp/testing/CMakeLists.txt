skerry_library(amqp_testing
  SRCS server.cc
  DEPS skerry::test_support skerry::testing)
target_compile_definitions(skerry_amqp_testing PRIVATE SKERRY_RABBITMQ_FILES="${CMAKE_CURRENT_SOURCE_DIR}")
