skerry_library(http
  SRCS access_log.cc body.cc chunked_decoder.cc client.cc compress.cc conditional.cc cookie.cc cors.cc files.cc head.cc
       headers.cc http1_parser.cc http1_serializer.cc http_error.cc interim.cc json_client.cc limit.cc media_type.cc
       message.cc middleware.cc multipart.cc multipart_parser.cc proxy.cc range.cc resolver.cc response_error.cc
       router.cc routes.cc server.cc server_sent_events.cc tunnel.cc typed.cc uri.cc websocket.cc client/deadline.cc
       client/decoding.cc client/endpoint_pool.cc client/exchange.cc client/http1.cc client/http2.cc client/pool.cc
       client/proxy_tunnel.cc client/redirect.cc client/retry.cc client/send.cc client/upgrade.cc
       internal/content_coding.cc files/reader.cc files/tree.cc http1/framing.cc http2/frame_queue.cc http2/hpack.cc
       http2/hpack_huffman.cc http2/hpack_table.cc http2/message.cc http2/session.cc internal/client_span.cc
       internal/counted_body.cc internal/parameters.cc server/connection.cc server/http1.cc server/http2.cc
       server/telemetry.cc transport/connection.cc transport/inbound.cc transport/trace.cc websocket/deflate.cc
       websocket/frame.cc websocket/handshake.cc websocket/reader.cc websocket/session.cc internal/client_error.cc
       error_format.cc operation.cc pagination.cc with_status.cc internal/error_responses.cc
       internal/route_signature.cc internal/security_scheme.cc internal/error_schema.cc
       files/open_beneath.cc
       internal/server_url.cc
       internal/outside_hosts.cc
       internal/refused_calls.cc
       internal/hang_up.cc server/running_write.cc
       internal/form.cc internal/method_field.cc internal/hand_over.cc internal/handler_placement.cc server/far_body.cc
       internal/guard_order.cc
  DEPS skerry::net skerry::resilience skerry::telemetry
  PRIVATE_DEPS skerry::disk OpenSSL::Crypto PkgConfig::brotli PkgConfig::zstd ZLIB::ZLIB
  TESTS access_log_test.cc body_test.cc client_test.cc compress_test.cc conditional_test.cc cookie_test.cc cors_test.cc
        files_test.cc guide_test.cc headers_test.cc http1_serializer_test.cc http_telemetry_test.cc interim_test.cc
        json_client_test.cc media_type_test.cc message_test.cc multipart_test.cc proxy_test.cc range_test.cc
        resolver_test.cc router_test.cc routes_test.cc server_sent_events_test.cc typed_test.cc uri_test.cc
        websocket_test.cc client/deadline_test.cc client/decoding_test.cc client/guide_test.cc client/http1_test.cc
        client/http2_test.cc client/pool_test.cc client/proxy_test.cc client/redirect_test.cc client/retry_test.cc
        http1/framing_test.cc http1/request_parser_test.cc http1/response_parser_test.cc http1/smuggling_test.cc
        http2/attack_test.cc http2/flow_control_test.cc http2/guard_test.cc http2/hpack_table_test.cc
        http2/hpack_test.cc http2/keepalive_test.cc http2/nghttp2_test.cc http2/rules_test.cc http2/session_test.cc
        server/attack_limits_test.cc server/attack_memory_test.cc server/http1_test.cc server/http2_test.cc
        server/limits_test.cc server/stop_test.cc server/stream_test.cc server/upgrade_test.cc transport/tls_test.cc
        websocket/attack_test.cc websocket/reader_test.cc internal/client_error_test.cc
        error_format_test.cc handler_types_test.cc upload_test.cc
  TEST_DEPS skerry::disk skerry::testing skerry::sim PkgConfig::nghttp2)
skerry_test_on_old_kernel(http *Files.*)
skerry_header_samples(http SRC header_samples.cc)
skerry_misuse_test(http SRC routes_misuse.cc)

skerry_fuzzer(http1 SRC http1/http1_fuzzer.cc DEPS skerry::http CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/http1)
skerry_fuzzer(uri SRC uri_fuzzer.cc DEPS skerry::http CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/uri)
skerry_fuzzer(http2 SRC http2/http2_fuzzer.cc DEPS skerry::http CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/http2)
skerry_fuzzer(hpack SRC http2/hpack_fuzzer.cc DEPS skerry::http CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/hpack)
skerry_fuzzer(multipart SRC multipart_fuzzer.cc DEPS skerry::http
              CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/multipart)
skerry_fuzzer(fields SRC fields_fuzzer.cc DEPS skerry::http CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/fields)
skerry_fuzzer(websocket SRC websocket/websocket_fuzzer.cc DEPS skerry::http
              CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/websocket)
