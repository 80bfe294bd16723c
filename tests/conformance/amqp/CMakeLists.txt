# The AMQP client on RabbitMQ, and the work queues on each of their brokers. RabbitMQ starts slowly, so all its cases
# share one process.
add_executable(queue-worker worker.cc)
target_link_libraries(queue-worker PRIVATE skerry::queue)
skerry_use_pch(queue-worker)
add_executable(queue-mailer mailer.cc)
target_link_libraries(queue-mailer PRIVATE skerry::service_queue)
skerry_use_pch(queue-mailer)

skerry_test(amqp_conformance_test ONE_PROCESS
  SRCS client_test.cc queue_test.cc operations_test.cc
  DEPS skerry::amqp skerry::amqp_testing skerry::queue skerry::telemetry protobuf::libprotobuf
       skerry::platform_operations skerry::sql skerry::sql_testing skerry::kafka
  TIMEOUT 1200)
target_compile_definitions(amqp_conformance_test PRIVATE
  SKERRY_QUEUE_BROKER="$<TARGET_FILE:skerry>"
  SKERRY_PIKA_PEER="${CMAKE_CURRENT_SOURCE_DIR}/pika_peer.py"
  SKERRY_QUEUE_MAILER="$<TARGET_FILE:queue-mailer>"
  SKERRY_QUEUE_WORKER="$<TARGET_FILE:queue-worker>")

set(suite $<TARGET_FILE:amqp_conformance_test> --gtest_filter=WorkQueue.*:KafkaQueue.*)
add_test(NAME conformance.kafka.skerry.queue COMMAND ${suite})
add_test(NAME conformance.kafka.apache.queue
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/../kafka/with_apache_kafka.py ${suite})
set_tests_properties(amqp_conformance_test conformance.kafka.skerry.queue conformance.kafka.apache.queue
  PROPERTIES TIMEOUT 1200 SKIP_RETURN_CODE 77 SKERRY_NEEDS "queue-mailer;queue-worker;skerry")
set_tests_properties(conformance.kafka.skerry.queue PROPERTIES ENVIRONMENT SKERRY_QUEUE_EMBEDDED=$<TARGET_FILE:skerry>)

# The queues of TestService, without the cases that need a second process.
add_test(NAME conformance.queue.memory
  COMMAND amqp_conformance_test --gtest_filter=WorkQueue.*-*.a_service_*:*crashes*:*killed)
set_tests_properties(conformance.queue.memory PROPERTIES TIMEOUT 600 ENVIRONMENT SKERRY_QUEUE_MEMORY=1)
