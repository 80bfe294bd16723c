skerry_proto_library(service_bench_proto PROTOS catalogue.proto GRPC)
add_executable(service_bench_skerry skerry_service.cc)
target_link_libraries(service_bench_skerry PRIVATE service_bench_proto skerry::cache skerry::service)
skerry_use_pch(service_bench_skerry)

add_executable(service_bench_load open_load.cc)
target_link_libraries(service_bench_load PRIVATE skerry::http)
skerry_use_pch(service_bench_load)

set(go_sources go/main.go go/go.mod go/go.sum)
set(rust_sources rust/src/main.rs rust/build.rs rust/Cargo.toml rust/Cargo.lock)
foreach(language go rust)
  set(peer ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/service_bench_${language})
  add_custom_command(
    OUTPUT ${peer}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/build_peers.py ${language} ${peer}
            ${PROJECT_SOURCE_DIR}/build/peers/service/${language} $<TARGET_FILE:protobuf::protoc>
    DEPENDS build_peers.py catalogue.proto ${${language}_sources}
    VERBATIM)
  add_custom_target(service_bench_${language}_peer DEPENDS ${peer})
endforeach()

# Scripts, which start the programs that stand beside them in the build folder.
configure_file(service_rig.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/service_rig.py COPYONLY)
foreach(name service overload)
  configure_file(bench_${name}.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_${name} COPYONLY)
  add_custom_target(bench_${name})
  add_dependencies(bench_${name} skerry service_bench_load service_bench_skerry)
endforeach()
add_dependencies(bench_service service_bench_go_peer service_bench_rust_peer)
