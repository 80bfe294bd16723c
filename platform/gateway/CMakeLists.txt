skerry_library(platform_gateway
  SRCS api_document.cc forwarded_head.cc forwarder.cc gateway.cc path.cc request_pump.cc route_table.cc
       trusted_proxies.cc
  DEPS skerry::async skerry::base skerry::http skerry::net skerry::telemetry
  PRIVATE_DEPS skerry::grpc
  TESTS api_document_test.cc forwarded_head_test.cc gateway_attack_test.cc gateway_deadline_test.cc gateway_grpc_test.cc
        gateway_retry_test.cc gateway_stream_test.cc gateway_telemetry_test.cc gateway_test.cc gateway_websocket_test.cc
        path_test.cc route_table_test.cc trusted_proxies_test.cc
  TEST_DEPS skerry::grpc skerry::grpc_testing)

skerry_fuzzer(gateway_path SRC path_fuzzer.cc DEPS skerry::platform_gateway
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/gateway_path)
