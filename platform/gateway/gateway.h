// SPDX-License-Identifier: Apache-2.0
//
// The API gateway: the single address that outside clients see. It accepts HTTP/1.1, HTTP/2 and gRPC on one port,
// routes each request by path and method, and streams it to an upstream over pooled connections. Each WebSocket gets
// its own connection. The gateway never buffers a whole streamed body, and requests never query the registry: the
// resolver updates the instance list in the background, and a service without instances returns 503 until one appears.
//
//   std::unique_ptr<Gateway> gateway = co_await Gateway::make(
//       {.routes = {{.path_prefix = "/api/orders", .service = "order"}},
//        .resolver = std::make_shared<discovery::RegistryResolver>(directory)});
//   net::Address address = co_await gateway->listen(*net::Address::from_ip("127.0.0.1", 8080));
//   co_await wait_for_shutdown();
//   co_await gateway->stop(5s);
//
// The gateway's own errors use http::error_response(), or grpc-status for gRPC calls: 400 for an ambiguous path
// (routing/path.h), 404 if no route matches, 405 with an Allow header, 413 if the body exceeds the limit, 502 if the
// upstream resets the request, 503 if it is unavailable or disconnects before responding, 504 if it times out, and 508
// for a forwarding loop. Admin paths (/metrics, /health, /ready, /debug) are never forwarded. Every response has
// x-trace-id, and x-request-id unless the request was rejected before it could be read.
//
// A request is retried, up to `max_attempts`, if the upstream cannot have seen it. GET, HEAD and OPTIONS are also
// retried if the connection breaks before the response. Nothing is retried once part of a streamed body has been sent.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

#include "platform/gateway/forwarder_limits.h"
#include "platform/gateway/route_table.h"
#include "platform/gateway/trusted_proxies.h"
#include "skerry/async/live.h"
#include "skerry/http/resolver.h"
#include "skerry/http/server.h"
#include "skerry/net/address.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class Forwarder;
struct Forwarding;
class GatewayMetrics;

struct GatewayOptions {
  std::vector<Route> routes;
  /// Maps a service name to its instances. Required.
  std::shared_ptr<http::Resolver> resolver;
  /// Picks the instance for each request (see load_balancing/). Defaults to http::PowerOfTwoBalancer.
  std::shared_ptr<http::Balancer> balancer = nullptr;
  /// If set, services are called over TLS and verified by service name. If null, calls are unencrypted.
  std::shared_ptr<net::TlsClient> upstream_tls = nullptr;
  ForwarderLimits limits = {};
  /// The limits of the client-facing server. A body over max_body_bytes is rejected with 413.
  http::ServerOptions server = {};
  /// Trusts and extends incoming X-Forwarded-* and Forwarded headers. Set it only behind a trusted proxy.
  bool trust_forwarded = false;
  /// Serves GET /openapi.json by fetching every service's OpenAPI document and merging the parts that the routes
  /// expose. A route that covers this path takes precedence.
  bool openapi = false;
  /// Like `trust_forwarded`, but only for these peers. Services then find the client's address in X-Real-IP.
  TrustedProxies trusted_proxies = {};
};

class Gateway {
 public:
  /// Creates a gateway; call it inside a task. Spans, metrics and logs go to that task's Telemetry, which must outlive
  /// the gateway. Fails with INVALID_ARGUMENT like RouteTable::make().
  static Result<std::unique_ptr<Gateway>> make(GatewayOptions options);
  /// The gateway must be stopped or must never have listened. Destroy it inside a task or after the runtime has ended.
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  /// Starts serving until stop() and returns the bound address, with the actual port if you passed 0. Fails with
  /// FAILED_PRECONDITION if the port is in use. May be called for several addresses.
  Task<net::Address> listen(net::Address address);
  /// Stops accepting requests and waits for those in flight. After `limit`, cancels the rest, both here and upstream.
  Task<> stop(std::chrono::nanoseconds limit);

  /// Replaces the routes for new requests, without affecting connections or requests in flight. Thread-safe. If
  /// RouteTable::make() rejects the routes, fails with INVALID_ARGUMENT and changes nothing.
  Result<> set_routes(std::vector<Route> routes);

  /// Handles one request. This is the handler that listen() serves. All workers may call it concurrently.
  Task<http::Response> handle(http::Request request);

 private:
  Gateway(GatewayOptions options, RouteTable table, telemetry::Metrics& metrics);
  struct Passage;
  Task<http::Response> answer(http::Request request, std::shared_ptr<Passage> passage);
  Task<http::Response> describe(std::string via, std::shared_ptr<Passage> passage);
  Task<std::string> read_description(Forwarding forwarding);

  const bool trust_forwarded_;
  const TrustedProxies trusted_proxies_;
  const bool openapi_;
  const std::unique_ptr<const GatewayMetrics> metrics_;
  const Live<RouteTable> table_;
  const std::unique_ptr<Forwarder> forwarder_;
  http::Server server_;
};

}  // namespace skerry::platform::gateway
