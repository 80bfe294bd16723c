# The generator: everything but main, so that its test can drive it without a process.
add_library(skerry_protoc_gen STATIC comments.cc contract.cc generator.cc names.cc signature.cc writer.cc)
target_include_directories(skerry_protoc_gen PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(skerry_protoc_gen PUBLIC protobuf::libprotoc protobuf::libprotobuf PRIVATE fmt::fmt)
skerry_use_pch(skerry_protoc_gen)

add_executable(protoc-gen-skerry main.cc)
target_link_libraries(protoc-gen-skerry PRIVATE skerry_protoc_gen)
add_executable(skerry::protoc-gen-skerry ALIAS protoc-gen-skerry)

if(SKERRY_BUILD_TESTS)
  # The same files compiled: the test checks what is written, the compiler that it is C++.
  skerry_proto_library(generator_shared_proto ROOT testdata PROTOS testdata/shared.proto GRPC)
  skerry_proto_library(generator_testdata_proto
    ROOT testdata
    PROTOS testdata/all_kinds.proto testdata/keywords.proto testdata/no_package.proto testdata/generic.proto
    DEPS generator_shared_proto
    GRPC)
  skerry_test(protoc_gen_skerry_test
    SRCS contract_test.cc generated_test.cc generator_test.cc
    DEPS skerry_protoc_gen generator_testdata_proto)
  target_compile_definitions(protoc_gen_skerry_test PRIVATE
    SKERRY_GENERATOR_TESTDATA="${CMAKE_CURRENT_SOURCE_DIR}/testdata"
    SKERRY_PROTOBUF_INCLUDE="${SKERRY_PROTOBUF_HEADERS}")
endif()
