# The peer: grpc++ from the distribution, with code that its own generator makes from the same file.
find_package(gRPC CONFIG REQUIRED)
# Debian's Abseil includes <ciso646>, which warns since C++20.
target_compile_options(gRPC::grpc++ INTERFACE -Wno-cpp)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)

set(peer_out ${CMAKE_CURRENT_BINARY_DIR}/peer)
set(peer_root ${PROJECT_SOURCE_DIR}/skerry/grpc/testing)
file(MAKE_DIRECTORY ${peer_out})
add_custom_command(
  OUTPUT ${peer_out}/echo.pb.cc ${peer_out}/echo.pb.h ${peer_out}/echo.grpc.pb.cc ${peer_out}/echo.grpc.pb.h
  COMMAND protobuf::protoc --proto_path=${peer_root} --cpp_out=${peer_out} --grpc_out=${peer_out}
          --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} echo.proto
  DEPENDS ${peer_root}/echo.proto
  VERBATIM)
add_executable(bench_grpc_peer peer_server.cc ${peer_out}/echo.pb.cc ${peer_out}/echo.grpc.pb.cc)
target_include_directories(bench_grpc_peer SYSTEM PRIVATE ${peer_out})
target_link_libraries(bench_grpc_peer PRIVATE gRPC::grpc++ protobuf::libprotobuf)
# What others wrote is not held to our warnings.
set_source_files_properties(${peer_out}/echo.pb.cc ${peer_out}/echo.grpc.pb.cc PROPERTIES COMPILE_OPTIONS -w)

add_executable(bench_grpc_peer_client peer_client.cc ${peer_out}/echo.pb.cc ${peer_out}/echo.grpc.pb.cc)
target_include_directories(bench_grpc_peer_client PRIVATE ${PROJECT_SOURCE_DIR})
target_include_directories(bench_grpc_peer_client SYSTEM PRIVATE ${peer_out})
target_link_libraries(bench_grpc_peer_client PRIVATE gRPC::grpc++ protobuf::libprotobuf fmt::fmt)

set(go_peer ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_grpc_go_peer)
add_custom_command(
  OUTPUT ${go_peer}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/build_go_peer.py ${go_peer}
  DEPENDS build_go_peer.py peer_go/main.go peer_go/go.mod peer_go/go.sum
  VERBATIM)
add_custom_target(bench_grpc_go DEPENDS ${go_peer})

# grpc_bench_program(NAME SOURCE LIBRARY...)
function(grpc_bench_program name source)
  add_executable(bench_grpc_${name} ${source})
  target_link_libraries(bench_grpc_${name} PRIVATE ${ARGN})
  skerry_use_pch(bench_grpc_${name})
endfunction()
grpc_bench_program(server echo_server.cc skerry_bench_server skerry::grpc_testing)
grpc_bench_program(client our_client.cc skerry::grpc_testing)
grpc_bench_program(stream_load stream_load.cc skerry_bench_load)
grpc_bench_program(costs costs.cc shop_proto skerry::grpc_testing)

add_executable(bench_grpc bench_grpc.cc)
target_link_libraries(bench_grpc PRIVATE skerry_bench_support)
skerry_use_pch(bench_grpc)
add_dependencies(bench_grpc bench_grpc_client bench_grpc_costs bench_grpc_go bench_grpc_peer
  bench_grpc_peer_client bench_grpc_server bench_grpc_stream_load bench_http2_load)
