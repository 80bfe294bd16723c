skerry_proto_library(bench_work_proto PROTOS work.proto GRPC)
add_executable(bench_compute_server server.cc)
target_link_libraries(bench_compute_server PRIVATE bench_work_proto skerry::service)

find_package(gRPC CONFIG REQUIRED)
# Debian's Abseil includes <ciso646>, which warns since C++20.
target_compile_options(gRPC::grpc++ INTERFACE -Wno-cpp)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)
set(peer_out ${CMAKE_CURRENT_BINARY_DIR}/peer)
file(MAKE_DIRECTORY ${peer_out})
add_custom_command(
  OUTPUT ${peer_out}/work.pb.cc ${peer_out}/work.pb.h ${peer_out}/work.grpc.pb.cc ${peer_out}/work.grpc.pb.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${peer_out} --grpc_out=${peer_out}
          --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} work.proto
  DEPENDS work.proto
  VERBATIM)
add_executable(bench_compute_peer peer_server.cc ${peer_out}/work.pb.cc ${peer_out}/work.grpc.pb.cc)
target_include_directories(bench_compute_peer PRIVATE ${PROJECT_SOURCE_DIR})
target_include_directories(bench_compute_peer SYSTEM PRIVATE ${peer_out})
target_link_libraries(bench_compute_peer PRIVATE gRPC::grpc++ protobuf::libprotobuf)
set_source_files_properties(${peer_out}/work.pb.cc ${peer_out}/work.grpc.pb.cc PROPERTIES COMPILE_OPTIONS -w)

set(go_program ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_compute_go)
set(go_sources ${PROJECT_SOURCE_DIR}/bench/grpc/peer_go/compute)
add_custom_command(
  OUTPUT ${go_program}
  COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/grpc/build_go_peer.py ${go_program} ${go_sources}
  DEPENDS ${go_sources}/main.go ${go_sources}/server.go ${go_sources}/../go.sum
  VERBATIM)

configure_file(bench_compute.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_compute COPYONLY)
add_custom_target(bench_compute DEPENDS ${go_program} bench_compute_server bench_compute_peer skerry)
if(TARGET search_model)
  add_executable(bench_compute_model model_loop.cc)
  target_link_libraries(bench_compute_model PRIVATE search_model)
  add_dependencies(bench_compute bench_compute_model search-embed)
endif()
