# The test service, for the tests and benchmarks of gRPC in this tree.
skerry_proto_library(grpc_echo_proto PROTOS echo.proto guide.proto library.proto GRPC)
add_library(skerry_grpc_testing STATIC echo_service.cc)
target_include_directories(skerry_grpc_testing PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(skerry_grpc_testing PUBLIC grpc_echo_proto skerry::grpc)
skerry_use_pch(skerry_grpc_testing)
add_library(skerry::grpc_testing ALIAS skerry_grpc_testing)
skerry_proto_library(grpc_signup_proto PROTOS signup.proto GRPC)
