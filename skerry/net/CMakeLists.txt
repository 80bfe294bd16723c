skerry_library(net
  SRCS address.cc dns_cache.cc happy_eyeballs.cc listener.cc network.cc proxy_protocol.cc stream.cc
       socket/socket_file.cc socket/tcp.cc tls/client.cc tls/context.cc tls/error.cc tls/server.cc tls/stream.cc
       internal/certificates.cc internal/service_tls_client.cc internal/certificate_watch.cc
       tls/certificate_source.cc internal/system_trust.cc internal/descriptors.cc
  DEPS skerry::async skerry::telemetry
  PRIVATE_DEPS OpenSSL::SSL
  TESTS address_test.cc dns_cache_test.cc happy_eyeballs_test.cc proxy_protocol_test.cc stream_test.cc tls_test.cc
        socket/unix_socket_test.cc tls/attack_test.cc tls/renewal_test.cc internal/system_trust_test.cc
  TEST_DEPS skerry::disk skerry::testing_tls skerry::sim OpenSSL::SSL)
skerry_header_samples(net SRC header_samples.cc)

skerry_fuzzer(proxy_protocol SRC proxy_protocol_fuzzer.cc DEPS skerry::net
              CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/proxy_protocol)
