# The npm packages that call gRPC services from browsers, in Node and in Chromium. ./dev conformance grpc fetches them;
# a test ends with 77 and is reported as skipped where they are not there.
add_executable(grpc_web_server web_server.cc)
target_link_libraries(grpc_web_server PRIVATE skerry::grpc_testing)
skerry_use_pch(grpc_web_server)
foreach(client node browser gateway)
  add_test(NAME conformance.grpc_web.${client}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/web_test.py
      $<TARGET_FILE:grpc_web_server> $<TARGET_FILE:protobuf::protoc> ${client}
      $<$<STREQUAL:${client},gateway>:$<TARGET_FILE:skerry>> COMMAND_EXPAND_LISTS)
  set_tests_properties(conformance.grpc_web.${client} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
endforeach()

# gRPC with the ends that others wrote. ./dev conformance grpc fetches those that have no package; a test ends with 77
# and is reported as skipped where its peer is not there.
skerry_proto_library(grpc_interop_proto PROTOS interop.proto GRPC)
add_executable(grpc_interop interop.cc interop_cases.cc interop_service.cc)
target_include_directories(grpc_interop PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(grpc_interop PRIVATE grpc_interop_proto skerry::grpc_services)
skerry_use_pch(grpc_interop)
foreach(peer go_client go_server grpcurl health_probe grpc_js grpcio)
  add_test(NAME conformance.grpc.${peer}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/interop_test.py $<TARGET_FILE:grpc_interop> ${peer})
  set_tests_properties(conformance.grpc.${peer} PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
endforeach()

# Calls between this repository and grpc++ (Debian: libgrpc++-dev and protobuf-compiler-grpc), both ways, on the service
# that the tests of skerry/grpc use. Without grpc++ there is nothing to test against.
find_package(gRPC CONFIG QUIET)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin)
if(NOT TARGET gRPC::grpc++ OR NOT GRPC_CPP_PLUGIN)
  message(STATUS "grpc++ is missing: no conformance tests against it")
  return()
endif()
# Debian's Abseil includes <ciso646>, which warns since C++20.
target_compile_options(gRPC::grpc++ INTERFACE -Wno-cpp)
# RE2 would add -pthread, which glibc does not need and the precompiled headers do not have.
if(TARGET re2::re2)
  set_property(TARGET re2::re2 PROPERTY INTERFACE_COMPILE_OPTIONS)
endif()

# Its service stands in a namespace of its own beside ours; the messages are the same.
set(peer_out ${CMAKE_CURRENT_BINARY_DIR}/peer)
file(MAKE_DIRECTORY ${peer_out})
foreach(proto ${PROJECT_SOURCE_DIR}/skerry/grpc/testing/echo ${CMAKE_CURRENT_SOURCE_DIR}/interop)
  cmake_path(GET proto PARENT_PATH root)
  cmake_path(GET proto FILENAME name)
  add_custom_command(
    OUTPUT ${peer_out}/${name}.grpc.pb.cc ${peer_out}/${name}.grpc.pb.h
    COMMAND protobuf::protoc --proto_path=${root} --grpc_out=services_namespace=peer:${peer_out}
            --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} ${name}.proto
    DEPENDS ${proto}.proto
    VERBATIM)
  set_source_files_properties(${peer_out}/${name}.grpc.pb.cc PROPERTIES COMPILE_OPTIONS -w)
endforeach()

add_executable(grpc_cpp_interop cpp_interop.cc ${peer_out}/interop.grpc.pb.cc)
target_include_directories(grpc_cpp_interop SYSTEM PRIVATE ${peer_out})
target_link_libraries(grpc_cpp_interop PRIVATE grpc_interop_proto gRPC::grpc++ fmt::fmt)
skerry_use_pch(grpc_cpp_interop)
add_test(NAME conformance.grpc.cpp
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/interop_test.py
    $<TARGET_FILE:grpc_interop> $<TARGET_FILE:grpc_cpp_interop>)
set_tests_properties(conformance.grpc.cpp PROPERTIES TIMEOUT 300)

skerry_test(grpc_conformance_test
  SRCS client_test.cc peer_server.cc server_test.cc ${peer_out}/echo.grpc.pb.cc
  DEPS skerry::grpc_testing gRPC::grpc++)
target_include_directories(grpc_conformance_test SYSTEM PRIVATE ${peer_out})
# A release build of a newer Abseil lacks absl::Mutex::Dtor, which its header only defines with NDEBUG.
if(gRPC_VERSION VERSION_GREATER_EQUAL 1.60)
  target_compile_definitions(grpc_conformance_test PRIVATE NDEBUG)
  target_compile_definitions(grpc_cpp_interop PRIVATE NDEBUG)
endif()
