add_executable(queue_bench_skerry skerry_client.cc)
target_link_libraries(queue_bench_skerry PRIVATE skerry::amqp)
skerry_use_pch(queue_bench_skerry)

set(peer ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/queue_bench_amqp091)
add_custom_command(
  OUTPUT ${peer}
  COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/grpc/build_go_peer.py ${peer}
          ${CMAKE_CURRENT_SOURCE_DIR}/peer
  DEPENDS peer/main.go peer/go.mod peer/go.sum
  VERBATIM)
add_custom_target(queue_bench_go DEPENDS ${peer})

add_executable(bench_queue bench_queue.cc)
target_link_libraries(bench_queue PRIVATE skerry_bench_support skerry::amqp_testing)
skerry_use_pch(bench_queue)
add_dependencies(bench_queue queue_bench_go queue_bench_skerry)
