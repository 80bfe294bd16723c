skerry_library(platform_gateway
  SRCS admin.cc gateway.cc top_level_keys/gateway_options.cc live_gateway.cc routing/route.cc route_table.cc settings.cc
       trusted_proxies.cc
       auth/authentication.cc auth/authorization.cc auth/forward_auth.cc auth/oidc_login.cc auth/provider.cc
       auth/provider_settings.cc auth/reserved_headers.cc
       chain/arrival.cc stage/background_tasks.cc chain/chain.cc stage/features.cc stage/request_context.cc
       stage/setup.cc stage/stage.cc
       access_log/access_log_stage.cc access_log/access_log_writer.cc access_log/access_record.cc access_log/log_file.cc
       cache/cache_control.cc cache/cache_entry.cc cache/cache_fetch.cc cache/cache_key.cc cache/cache_stage.cc
       cache/cache_store.cc cache/cached_body.cc cache/freshness.cc cache/cache_purge.cc cache/structured_dictionary.cc
       compression/compression.cc cors/cors.cc header_rules/header_rules.cc header_rules/header_template.cc
       edge/interim_relay.cc
       top_level_keys/listener.cc
       forwarding/forward_stage.cc forwarding/forwarded_head.cc forwarding/forwarder.cc forwarding/request_pump.cc
       limits/limit.cc limits/limit_headers.cc limits/limit_rule.cc limits/limit_settings.cc
       limits/limit_stage.cc limits/shared_counters.cc limits/shedding_stage.cc
       load_balancing/upstream.cc load_balancing/upstream_attempt.cc load_balancing/upstream_client.cc
       protection/breaker.cc load_balancing/health_checker.cc protection/mechanism.cc protection/mechanism_board.cc
       protection/client_key.cc protection/protection_settings.cc load_balancing/route_breakers.cc
       openapi/api_document.cc openapi/openapi_stage.cc
       releases/fault.cc releases/mirror.cc releases/split.cc releases/sticky.cc
       routing/answer.cc routing/path.cc routing/path_pattern.cc routing/rewrite.cc routing/route_tree.cc
       telemetry/attempt_metrics.cc transcoding/transcoding.cc
       routing/advertised_routes.cc routing/target_template.cc routing/upstream.cc
       reload/documents.cc
       request_gate.cc activation/activation_stage.cc
       routing/publish.cc headers/forwarding_headers.cc headers/request_parts.cc
       load_balancing/dns_instances.cc reload/referenced_files.cc limits/address_header.cc
       sampling_threshold.cc
       auth/credential_places.cc auth/login_cookies.cc auth/oidc_client.cc auth/session_refresher.cc
       edge/address_lists.cc edge/error_pages.cc edge/size_limits.cc routing/prefix_mapping.cc routing/static_files.cc
       tls/client_hello.cc tls/tls_front.cc tls/tls_hosts.cc tls/tls_settings.cc tls/tls_stage.cc
       acme/acme_certificates.cc acme/acme_client.cc acme/acme_settings.cc acme/acme_store.cc acme/x509.cc
       acme/dns_command.cc forwarding/request_buffer.cc routing/path_regex.cc
       explain/explain.cc explain/mismatch.cc forwarding/upgrades.cc own_stages/own_stages.cc stage/explaining.cc
       tcp/pass_through.cc tcp/relay.cc tcp/tcp_routes.cc tcp/tcp_server.cc tcp/tcp_settings.cc transcoding/grpc_web.cc
       combinations/unused_keys.cc combinations/open_routes.cc combinations/protections.cc
       combinations/sample_router.cc stage/sockets.cc reload/lost_protections.cc delivery_path.cc reload/migration.cc
  DEPS skerry::async skerry::base skerry::config skerry::discovery skerry::http skerry::net skerry::platform_settings
       skerry::gateway_interface skerry::telemetry
  PRIVATE_DEPS skerry::auth skerry::config_centres skerry::disk skerry::grpc skerry::grpc_services skerry::process
               skerry::platform_child skerry::redis skerry_grpc_services_proto skerry_re2 OpenSSL::Crypto
  TESTS gateway_attack_test.cc gateway_test.cc route_table_test.cc trusted_proxies_test.cc forwarding/deadline_test.cc
        forwarding/forwarded_head_test.cc forwarding/grpc_test.cc forwarding/retry_test.cc forwarding/stream_test.cc
        forwarding/websocket_test.cc openapi/api_document_test.cc routing/path_test.cc telemetry/telemetry_test.cc
  TEST_DEPS skerry::grpc skerry::grpc_testing skerry::platform_gateway_testing)

if(SKERRY_BUILD_TESTS)
  skerry_test(gateway_auth_test SRCS auth/authentication_test.cc auth/bypass_test.cc auth/header_trust_test.cc
    auth/login_test.cc
    DEPS skerry::auth skerry::platform_gateway_testing)
  skerry_library(platform_gateway_testing SRCS testing/gateway_fixture.cc
    DEPS skerry::platform_gateway skerry::testing GTest::gtest)
  skerry_test(gateway_transcoding_test SRCS transcoding/transcoding_test.cc
    DEPS skerry::grpc_services skerry::grpc_testing skerry::platform_gateway_testing)
  skerry_test(gateway_edge_test SRCS access_log/access_log_test.cc cache/cache_test.cc edge/edge_test.cc
    edge/site_test.cc tls/tls_test.cc
    DEPS skerry::disk skerry::platform_gateway_testing)
  skerry_test(gateway_protection_test
    SRCS limits/limits_test.cc limits/shared_counters_test.cc protection/protection_test.cc
    DEPS skerry::grpc_services skerry::platform_gateway_testing skerry::redis skerry::redis_testing skerry::sim)
  skerry_test(gateway_routing_test DEPS skerry::grpc skerry::platform_gateway_testing skerry::sim
    SRCS releases/releases_test.cc routing/advertised_routes_test.cc routing/routing_test.cc forwarding/host_test.cc
         forwarding/bounds_test.cc)
  skerry_test(gateway_features_test DEPS skerry::auth skerry::grpc skerry::platform_gateway_testing
    SRCS explain/explain_test.cc forwarding/upgrades_test.cc own_stages/own_stages_test.cc tcp/tcp_test.cc
         transcoding/grpc_web_test.cc combinations/combinations_test.cc reload/migration_test.cc)
  skerry_test(gateway_web_test SRCS edge/web_server_test.cc load_balancing/secure_port_test.cc
    DEPS skerry::disk skerry::platform_gateway_testing skerry::testing)
  skerry_test(gateway_attempts_test SRCS telemetry/attempt_metrics_test.cc DEPS skerry::platform_gateway_testing)
  skerry_test(gateway_dns_test SRCS load_balancing/dns_instances_test.cc DEPS skerry::platform_gateway skerry::sim)
  skerry_test(gateway_activation_test SRCS activation/activation_test.cc DEPS skerry::platform_gateway_testing)
endif()

skerry_fuzzer(gateway_edge SRC edge/edge_fuzzer.cc DEPS skerry::platform_gateway
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/gateway_edge)
skerry_fuzzer(gateway_path SRC routing/path_fuzzer.cc DEPS skerry::platform_gateway
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/gateway_path)
skerry_fuzzer(gateway_settings SRC reload/settings_fuzzer.cc DEPS skerry::platform_gateway
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/gateway_settings)

skerry_header_samples(platform_gateway SRC header_samples.cc)
