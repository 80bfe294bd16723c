skerry_library(platform_gateway
  SRCS gateway.cc route_table.cc trusted_proxies.cc forwarding/forwarded_head.cc forwarding/forwarder.cc
       forwarding/request_pump.cc openapi/api_document.cc routing/path.cc
       load_balancing/upstream_clients.cc
  DEPS skerry::async skerry::base skerry::http skerry::net skerry::telemetry
  PRIVATE_DEPS skerry::grpc
  TESTS gateway_attack_test.cc gateway_test.cc route_table_test.cc trusted_proxies_test.cc forwarding/deadline_test.cc
        forwarding/forwarded_head_test.cc forwarding/grpc_test.cc forwarding/retry_test.cc forwarding/stream_test.cc
        forwarding/websocket_test.cc openapi/api_document_test.cc routing/path_test.cc telemetry/telemetry_test.cc
  TEST_DEPS skerry::grpc skerry::grpc_testing)

skerry_fuzzer(gateway_path SRC routing/path_fuzzer.cc DEPS skerry::platform_gateway
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/gateway_path)

skerry_header_samples(platform_gateway SRC header_samples.cc)
