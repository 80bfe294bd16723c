// SPDX-License-Identifier: Apache-2.0
//
// Server serves HTTP/1.1 and HTTP/2 on one port, detecting the version from a connection's first bytes. The handler
// runs on the worker that accepted the connection, and so on all workers concurrently. Its task is cancelled if the
// client disconnects.
//
//   http::Server server([&](http::Request request) { return routes.handle(std::move(request)); });
//   net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 8080));
//   co_await shutdown_requested.wait();
//   co_await server.stop(10s);
//
// A handler's error becomes an error_response. If a handler throws, the server responds with 500, counts the panic and
// keeps running.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "skerry/http/http1_limits.h"
#include "skerry/http/http2_options.h"
#include "skerry/http/message.h"
#include "skerry/net/address.h"
#include "skerry/net/tls.h"

namespace skerry::http {

struct ServerOptions {
  /// Null disables TLS. With TLS, Request::connection holds the client's identity.
  std::shared_ptr<net::TlsServer> tls = nullptr;
  Http1Limits http1 = {};
  Http2Options http2 = {};
  /// The maximum request body size for both HTTP versions; 413 if exceeded.
  std::uint64_t max_body_bytes = 64 * 1024 * 1024;
  /// The maximum number of open connections across all workers. Further ones are closed as soon as they are accepted.
  /// The server raises the process's limit of file descriptors to the hard limit. Below 21,024 of them, it accepts
  /// fewer connections than the default, so that the process keeps some for itself: 384 connections with 1,024
  /// descriptors.
  std::size_t max_connections = 10'000;
  /// A connection is closed gracefully after this many requests. 0 means unlimited.
  std::uint64_t max_requests_per_connection = 0;
  /// The time allowed from the first byte of a request (or of the connection, including the TLS handshake) to the end
  /// of its headers; 408 if exceeded.
  std::chrono::milliseconds header_timeout{10'000};
  /// How long a handler waits for the next bytes of a request body; 408 if exceeded.
  std::chrono::milliseconds body_timeout{30'000};
  /// The minimum average rate of a request body while the handler waits for it, enforced after `body_timeout` of total
  /// waiting; 408 if slower. 0 disables the check.
  std::uint64_t min_body_bytes_per_second = 240;
  /// A connection is closed after this long without a request.
  std::chrono::milliseconds idle_timeout{120'000};
  /// HTTP/2: a client with requests in flight is sent a PING after this much silence, and is disconnected if it does
  /// not respond within `keepalive_timeout`. 0 disables keepalive.
  std::chrono::milliseconds keepalive_interval{std::chrono::hours(2)};
  std::chrono::milliseconds keepalive_timeout{20'000};
  /// A connection is closed gracefully (Connection: close, GOAWAY) at this age, with 10% jitter, so that clients
  /// rebalance onto new servers. 0 means unlimited. Requests still running `max_connection_age_grace` later are
  /// cancelled.
  std::chrono::milliseconds max_connection_age{0};
  std::chrono::milliseconds max_connection_age_grace{std::chrono::hours(1)};
  /// A connection is closed if the client accepts none of the pending output for this long.
  std::chrono::milliseconds write_timeout{30'000};
  /// The total memory that all connections may buffer for clients that send or read slowly. Beyond it, the connections
  /// that buffer the most are closed. It counts incomplete headers, bodies that are unread or being collected, queued
  /// responses, and 4 KB for each HTTP/2 request in flight. An idle connection holds no buffer.
  std::size_t max_buffered_bytes = 512 * 1024 * 1024;
  /// The output buffered per connection or stream before a writing handler has to wait.
  std::size_t write_buffer_bytes = 64 * 1024;
  /// Returns whether a peer is a trusted load balancer. Its connections must start with a PROXY protocol header, whose
  /// addresses appear in Request::connection. Other peers are served directly. Called on all workers.
  std::function<bool(const net::Address&)> expects_proxy_header = nullptr;
};

/// A snapshot of a server's statistics.
struct ServerCounters {
  std::uint64_t connections = 0;
  std::uint64_t refused_connections = 0;
  std::uint64_t open_connections = 0;
  std::uint64_t requests = 0;
  /// Requests whose handler or producer threw.
  std::uint64_t panics = 0;
  /// Requests rejected before reaching a handler because they were malformed, too large or too slow.
  std::uint64_t refused_requests = 0;
  /// The memory currently counted toward max_buffered_bytes.
  std::uint64_t buffered_bytes = 0;
};

class Server {
 public:
  explicit Server(Handler handler, ServerOptions options = {});
  /// Precondition: the server was stopped or never listened, or the runtime has ended.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Starts listening on every worker and serves until `stop`. Returns the bound address, with the assigned port if the
  /// port was 0. Fails with FAILED_PRECONDITION if the port is in use. May be called for several addresses.
  Task<net::Address> listen(net::Address address);

  /// Shuts down gracefully: stops accepting, notifies clients (Connection: close, two-step GOAWAY), finishes requests
  /// in flight, and waits up to one second for the first request on a new connection. Cancels the remaining requests
  /// after `limit`. Returns when nothing is running any more.
  Task<> stop(std::chrono::nanoseconds limit);

  /// Thread-safe.
  ServerCounters counters() const;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace skerry::http
