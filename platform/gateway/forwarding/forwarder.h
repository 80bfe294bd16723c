// SPDX-License-Identifier: Apache-2.0
//
// Forwarder sends a request upstream and returns the response, with the timeouts, retries and streaming described in
// gateway.h. A route's deadline limits the wait for the response to start. It counts from the end of the request body,
// so a slow client does not use it up, and it does not cut off a streaming response.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "platform/gateway/forwarder_limits.h"
#include "platform/gateway/load_balancing/upstream_clients.h"
#include "platform/gateway/route_table.h"
#include "platform/gateway/telemetry/metrics.h"
#include "skerry/async/task.h"
#include "skerry/http/client.h"
#include "skerry/http/message.h"

namespace skerry::platform::gateway {

/// A request that has been routed but not yet sent.
struct Forwarding {
  /// The request head to send upstream.
  http::RequestHead head;
  http::Body body;
  bool is_grpc = false;
  /// If the upstream accepts, the response is 101 and carries a tunnel.
  bool is_websocket = false;
  const Route* route = nullptr;
  /// Keeps the route, and anything else that must outlive the response body, alive.
  std::shared_ptr<const void> keep;
};

class Forwarder {
 public:
  /// If `tls` is null, services are called without encryption.
  Forwarder(ForwarderLimits limits, std::shared_ptr<http::Resolver> resolver, std::shared_ptr<http::Balancer> balancer,
            std::shared_ptr<net::TlsClient> tls, const GatewayMetrics& metrics);
  Forwarder(const Forwarder&) = delete;
  Forwarder& operator=(const Forwarder&) = delete;

  /// Returns the upstream's response, whose body is streamed unless it arrived with the headers. Fails with the error
  /// to send to the client. Client errors (a body that is too large, too slow or malformed) keep their status.
  Task<http::Response> forward(Forwarding forwarding);

 private:
  struct Passage;
  using Time = std::optional<std::chrono::nanoseconds>;

  Time time_for(const Forwarding& forwarding) const;
  Task<http::Response> send(Forwarding* forwarding, Time time);
  Task<http::Response> open_tunnel(Forwarding* forwarding);
  Task<http::ResponseHead> attempt(Forwarding* forwarding, Passage* passage);
  Task<http::ResponseHead> exchange_heads(Forwarding* forwarding, Passage* passage);
  http::Response respond(Forwarding* forwarding, http::ResponseHead head, Passage* passage) const;
  /// Logs the cause, which is hidden from the client.
  void log_failure(const Route& route, const Error& error);

  const ForwarderLimits limits_;
  const std::string scheme_;
  const GatewayMetrics& metrics_;
  UpstreamClients clients_;
  std::atomic<std::chrono::steady_clock::time_point> next_failure_log_{};
};

}  // namespace skerry::platform::gateway
