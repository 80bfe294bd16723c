add_executable(events_bench_skerry skerry_stage.cc)
target_link_libraries(events_bench_skerry PRIVATE skerry::service_events)
skerry_use_pch(events_bench_skerry)

set(peer ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/events_bench_watermill)
add_custom_command(
  OUTPUT ${peer}
  COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/grpc/build_go_peer.py ${peer}
          ${CMAKE_CURRENT_SOURCE_DIR}/peer
  DEPENDS peer/main.go peer/go.mod peer/go.sum
  VERBATIM)
add_custom_target(events_bench_peer DEPENDS ${peer})

# A script, which starts the programs that stand beside it in the build folder.
configure_file(bench_events.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_events COPYONLY)
add_custom_target(bench_events)
add_dependencies(bench_events events_bench_peer events_bench_skerry)
