// SPDX-License-Identifier: Apache-2.0
//
// The API gateway: the single address that outside clients see. It accepts HTTP/1.1, HTTP/2 and gRPC on one port,
// passes each request through its route's stages (stage/features.cc), and streams it to an upstream over pooled
// connections. Each WebSocket gets its own connection. The gateway never buffers a whole streamed body, and requests
// never query the registry: the resolver updates the instance list in the background, and a service without instances
// returns 503 until one appears.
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
// for a forwarding loop. Admin paths (/metrics, /health, /ready, /debug) need Route::admin_paths. Every response has
// x-trace-id, and x-request-id unless the request was rejected before it could be read.
//
// A request is retried, up to `max_attempts`, if the upstream cannot have seen it. GET, HEAD and OPTIONS are also
// retried if the connection breaks before the response. Nothing is retried once part of a streamed body has been sent.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "platform/gateway/gateway_options.h"
#include "platform/gateway/mechanism_state.h"
#include "platform/gateway/route_summary.h"
#include "platform/gateway/route_table.h"
#include "skerry/async/live.h"
#include "skerry/http/server.h"
#include "skerry/net/address.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class CacheStore;
class Chain;
class TcpServer;

class Gateway {
 public:
  /// Creates a gateway; call it inside a task. Spans, metrics and logs go to that task's Telemetry, which must outlive
  /// the gateway. Fails with INVALID_ARGUMENT for an invalid route or setting.
  static Result<std::unique_ptr<Gateway>> make(GatewayOptions options);
  /// The gateway must be stopped or must never have listened. Destroy it inside a task or after the runtime has ended.
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  /// Starts serving until stop() and returns the bound address, with the actual port if you passed 0. Fails with
  /// FAILED_PRECONDITION if a port is in use. May be called for several addresses; the first call also opens the
  /// `listeners` of the settings.
  Task<net::Address> listen(net::Address address);
  /// Stops accepting requests and waits for those in flight. After `limit`, cancels the rest, both here and upstream.
  Task<> stop(std::chrono::nanoseconds limit);
  /// Says that another process accepts from the same sockets, so that stop() moves idle clients there without a
  /// failure.
  void expect_successor() { has_successor_ = true; }

  /// The ports that listen() has opened.
  const std::vector<std::uint16_t>& ports() const { return ports_; }

  /// Replaces the configuration for new requests, except for `server`, the listeners and whether they use TLS.
  /// Connections and requests in flight are not affected. Fails like make() and then changes nothing. Call it inside a
  /// task, on any worker.
  Result<> reconfigure(GatewayOptions options);
  /// Like reconfigure(), but reads the files that the settings name on the blocking pool. No other change may overlap
  /// it. `commit` is asked when nothing else can fail, and the change follows in the same turn if it agrees.
  Task<> reload(GatewayOptions options, std::function<bool()> commit = {});
  /// Like reconfigure(), for the routes alone.
  Result<> set_routes(std::vector<Route> routes);
  bool uses_tls() const;

  /// The routes in effect, including those that services advertise. Thread-safe.
  std::vector<RouteSummary> route_summaries() const;
  /// The state of breakers, limits and other mechanisms, sorted by kind and name. Thread-safe.
  std::vector<MechanismState> states() const;
  /// Fails with NOT_FOUND if no mechanism has this switch. Thread-safe.
  Result<> set_switch(const SwitchRequest& request);
  /// Null if no route has a cache. Thread-safe.
  std::shared_ptr<CacheStore> cache() const;

  /// Handles one request. This is the handler that listen() serves. All workers may call it concurrently.
  Task<http::Response> handle(http::Request request);

 private:
  Gateway(std::unique_ptr<const Chain> first, telemetry::Metrics& metrics);
  std::shared_ptr<const Chain> chain() const;
  std::unique_ptr<http::Server> make_server(std::string listener, bool with_tls);
  Task<net::Address> open(net::Address address);
  Task<> stop_servers(std::chrono::nanoseconds limit);

  telemetry::Metrics& metrics_;
  std::mutex reconfiguring_;
  const Live<std::unique_ptr<const Chain>> chain_;
  const std::shared_ptr<TcpServer> tcp_;
  /// For the components' background tasks. `stopped_` is null until they start.
  const std::shared_ptr<Event> stopping_ = std::make_shared<Event>();
  std::shared_ptr<Event> stopped_;
  std::atomic<bool> has_successor_{false};
  /// The main listener's comes first.
  std::vector<std::unique_ptr<http::Server>> servers_;
  std::vector<std::uint16_t> ports_;
  const Live<std::vector<MechanismState>> listener_states_{std::vector<MechanismState>()};
};

}  // namespace skerry::platform::gateway
