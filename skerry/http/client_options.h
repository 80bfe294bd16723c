// SPDX-License-Identifier: Apache-2.0
//
// The connection, redirect, retry and timeout settings of an http::Client. The defaults suit calls between services.
//
//   http::Client client({.redirects = {.max = 0}, .first_byte_timeout = 500ms});
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>

#include "skerry/http/headers.h"
#include "skerry/http/http1_limits.h"
#include "skerry/http/http2_options.h"
#include "skerry/http/proxy.h"
#include "skerry/http/resolver.h"
#include "skerry/net/dns_cache.h"
#include "skerry/net/tls.h"
#include "skerry/resilience/retry_state.h"

namespace skerry::http {

enum class Protocol : std::uint8_t {
  kHttp1,  ///< HTTP/1.1, one request at a time per connection. Over TLS, ALPN picks from TlsClientOptions.
  kHttp2,  ///< HTTP/2, as gRPC servers require. Without TLS, uses prior knowledge (RFC 9113 section 3.3).
};

/// Modelled on gRPC's connection backoff, with a different maximum delay.
inline constexpr BackoffPolicy kConnectBackoff{
    .first = std::chrono::milliseconds(100), .max = std::chrono::seconds(10), .factor = 1.6, .jitter = 0.2};

/// How send() handles redirects (301, 302, 303, 307 and 308). After 301 or 302, a POST becomes a GET without its body.
/// After 303, so does every method but HEAD.
struct RedirectPolicy {
  /// The maximum number of redirects per request; one more is an error. With zero, the caller receives the redirect
  /// response.
  std::size_t max = 10;
  /// Allows redirects from https to http.
  bool allow_downgrade = false;
};

struct ClientOptions {
  Protocol protocol = Protocol::kHttp1;
  /// Used for https requests. If null, the system's certificate authorities are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// Defaults to AuthorityResolver.
  std::shared_ptr<Resolver> resolver = nullptr;
  /// Defaults to PowerOfTwoBalancer.
  std::shared_ptr<Balancer> balancer = nullptr;
  /// A DNS cache that several clients can share. If null, the client creates its own.
  std::shared_ptr<net::DnsCache> dns = nullptr;
  ProxyOptions proxies = {};
  /// Default headers. send() adds each one unless the request already has a header of that name.
  Headers headers = {};
  RedirectPolicy redirects = {};
  /// If nonzero, the client requests compressed responses and decompresses them while they are read. A response whose
  /// decompressed size exceeds this limit fails with RESOURCE_EXHAUSTED. With zero, responses are left as they are.
  std::uint64_t decompress_bytes_max = 0;
  /// The connection limit per endpoint and worker. HTTP/2 opens another connection only when the existing ones have no
  /// free streams. At the limit, requests wait.
  std::size_t max_connections_per_endpoint = 64;
  /// How many requests may wait for a connection, per endpoint and worker. Further ones fail with RESOURCE_EXHAUSTED.
  std::size_t max_waiting_requests = 10'000;
  /// The timeout for DNS lookup and connecting. For HTTP/2, it applies again to the wait for the server's SETTINGS.
  std::chrono::milliseconds connect_timeout{5'000};
  /// The timeout for the TLS handshake, counted after connecting.
  std::chrono::milliseconds tls_timeout{5'000};
  /// The timeout from the end of the request to the response headers (DEADLINE_EXCEEDED). With zero, only the caller's
  /// deadline applies.
  std::chrono::milliseconds first_byte_timeout{0};
  /// The timeout for send(), including redirects, retries and reading the response body (DEADLINE_EXCEEDED). With zero,
  /// only the caller's deadline applies.
  std::chrono::milliseconds total_timeout{0};
  /// Idle connections are closed after this time. It is shorter than most servers' idle timeout, so that a request
  /// rarely uses a connection that the server is closing.
  std::chrono::milliseconds idle_timeout{50'000};
  /// An HTTP/2 connection with active requests is sent a PING after this much silence, and is closed if there is no
  /// reply within `keepalive_timeout`. Zero disables pings.
  std::chrono::milliseconds keepalive_interval{0};
  std::chrono::milliseconds keepalive_timeout{20'000};
  /// How long the server may go without accepting any of the data sent to it.
  std::chrono::milliseconds write_timeout{30'000};
  /// The delay between attempts to connect to an endpoint.
  BackoffPolicy backoff = kConnectBackoff;
  /// The maximum number of attempts, made without delay, for a request that no server has processed.
  std::size_t max_attempts = 3;
  /// If set, send() retries idempotent requests with fully buffered bodies, with backoff. It retries errors that the
  /// policy accepts and the statuses 429, 502, 503 and 504, and honours Retry-After. Other requests are retried only if
  /// no server has processed them. If the policy has no budget, each authority gets its own.
  std::optional<RetryPolicy> retry = std::nullopt;
  /// Response bodies are unlimited by default: the reader sets the limit and applies backpressure by reading slowly.
  Http1Limits http1 = {.max_body_bytes = std::numeric_limits<std::uint64_t>::max()};
  Http2Options http2 = {};
  /// How many unsent bytes a request may buffer before its writer has to wait.
  std::size_t write_buffer_bytes = 64 * 1024;
};

}  // namespace skerry::http
