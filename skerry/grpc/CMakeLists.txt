skerry_library(grpc
  SRCS call.cc channel.cc compression.cc content_type.cc cors.cc dispatcher.cc framing.cc json.cc local.cc metadata.cc
       method.cc openapi.cc server.cc service_config.cc status.cc timeout.cc client/http_channel.cc client/stream.cc
       internal/call_record.cc internal/message_stream.cc rest/call.cc rest/http_rule.cc rest/json_schema.cc
       rest/routes.cc server/call.cc server/connect_call.cc server/grpc_web_call.cc server/json_call.cc
       server/protocols.cc server/stream.cc wire/descriptors.cc wire/frame_format.cc wire/http_call.cc
       wire/json_array.cc wire/status_details.cc rest/struct_schema.cc internal/limited_messages.cc
       rest/route_operation.cc internal/web_encoding.cc
       validate.cc validation/formats.cc validation/message_rules.cc validation/rule.cc validation/schema_keywords.cc
       validation/value_checks.cc
  DEPS skerry::async skerry::base skerry::http skerry::resilience skerry::telemetry protobuf::libprotobuf
  PRIVATE_DEPS skerry_grpc_config_proto ZLIB::ZLIB skerry_re2
  TESTS compression_test.cc content_type_test.cc dispatcher_test.cc framing_test.cc guide_test.cc json_test.cc
        local_test.cc metadata_test.cc method_test.cc openapi_test.cc pipe_test.cc service_config_test.cc
        status_test.cc stub_test.cc telemetry_test.cc timeout_test.cc tls_guide_test.cc typed_stream_test.cc
        typed_unary_test.cc client/connection_test.cc client/service_config_wire_test.cc client/wire_test.cc
        rest/http_rule_test.cc rest/rest_test.cc server/attack_test.cc server/connect_call_test.cc
        server/grpc_web_call_test.cc server/json_call_test.cc server/storm_test.cc server/wire_test.cc
        testing/typed_suite.cc wire/http_call_test.cc wire/json_array_test.cc rest/struct_schema_test.cc
  TEST_DEPS skerry::disk skerry::grpc_testing skerry::testing)
skerry_header_samples(grpc SRC header_samples.cc)
add_subdirectory(testing)
if(SKERRY_BUILD_TESTS)
  skerry_test(grpc_validate_test SRCS validate_test.cc DEPS grpc_signup_proto)
endif()

# The standard services that every server offers, and their clients; the messages are in proto/grpc.
skerry_library(grpc_services
  SRCS health.cc reflection.cc internal/transcoder.cc transcoding/remote_schema.cc transcoding/upstream_call.cc
       internal/remote_openapi.cc
       internal/remote_type.cc
  DEPS skerry::grpc
  PRIVATE_DEPS skerry_grpc_services_proto
  TESTS health_test.cc reflection_test.cc
  TEST_DEPS skerry_grpc_services_proto)

skerry_fuzzer(grpc_calls SRC server/calls_fuzzer.cc DEPS skerry::grpc_testing
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/grpc_calls)
skerry_fuzzer(grpc_framing SRC framing_fuzzer.cc DEPS skerry::grpc
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/grpc_framing)
skerry_fuzzer(grpc_transcoding SRC rest/transcoding_fuzzer.cc DEPS skerry::grpc_testing
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/grpc_transcoding)
skerry_fuzzer(grpc_headers SRC wire/headers_fuzzer.cc DEPS skerry::grpc
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/grpc_headers)
skerry_fuzzer(grpc_formats SRC validation/formats_fuzzer.cc DEPS skerry::grpc
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/grpc_formats)
