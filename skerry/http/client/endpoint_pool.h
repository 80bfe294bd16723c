// SPDX-License-Identifier: Apache-2.0
//
// EndpointPool holds a client's connections from one worker to one endpoint.
//
// Invariants:
//  1. A pool is used on one worker only.
//  2. The pool either starts a waiting request on a connection or fails it; the request never polls.
//  3. Each connection has a task, which owns the connection and keeps the pool alive.
#pragma once

#include <chrono>
#include <compare>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/http/client.h"
#include "skerry/http/client/exchange.h"
#include "skerry/http/client/settings.h"

namespace skerry::http::internal {

/// The immutable settings that all pools of a client share.
struct ClientConfig {
  ClientOptions options;
  ClientSettings settings;
};

/// The TLS and proxy settings for reaching a server. One address may be reached by several routes.
struct ClientRoute {
  /// The host name to verify the certificate against. Empty means no TLS.
  std::string tls_host = {};
  /// Set if the endpoint is a proxy rather than the server itself.
  const Proxy* proxy = nullptr;
  /// The destination of the CONNECT tunnel. If empty, requests are sent to the proxy itself.
  std::string tunnel_to = {};

  friend auto operator<=>(const ClientRoute&, const ClientRoute&) = default;
};

class EndpointPool final : public ExchangeObserver, public std::enable_shared_from_this<EndpointPool> {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  EndpointPool(std::shared_ptr<const ClientConfig> config, Endpoint endpoint, ClientRoute route);
  ~EndpointPool() override;

  /// Starts a request, waiting for a connection if necessary. Fails with a retry-safe error if there is none. `head`
  /// must outlive the task.
  Task<std::shared_ptr<ClientExchange>> start(const RequestHead* head, bool end);

  EndpointState state() const;
  /// See skerry/http/internal/failing_endpoints.h.
  bool is_failing() const { return failing_until_ && steady_now() < *failing_until_; }
  ClientEndpoint describe() const;
  const Endpoint& endpoint() const { return endpoint_; }
  const ClientRoute& route() const { return route_; }
  /// Closes the connections once their requests are complete, and opens no new ones.
  void close();
  bool is_idle() const { return live_.empty() && connecting_ == 0 && waiters_.empty(); }

  void on_outcome(const Error* error, int status, std::chrono::nanoseconds latency) override;
  void on_over() override { --in_flight_; }

 private:
  /// A request that waits for a connection. Lives in its task's frame.
  struct Waiter {
    const RequestHead* head;
    bool end;
    Signal done;
    std::optional<Result<std::shared_ptr<ClientExchange>>> result;
  };
  struct LiveConnection;

  Result<std::shared_ptr<ClientExchange>> start_on(ClientProtocol& protocol, const RequestHead& head, bool end);
  ClientProtocol* free_connection();
  void serve_waiters();
  void finish_waiter(Waiter& waiter, Result<std::shared_ptr<ClientExchange>> result);
  void fail_waiters(const Error& error);
  /// Connections that are being established or have not heard from the server yet.
  std::size_t coming_connections() const;
  void connect_as_needed();
  static Task<> keep_connection(std::shared_ptr<EndpointPool> self);
  Task<std::unique_ptr<net::Stream>> connect();
  /// The part of connect() before the TLS handshake.
  Task<std::unique_ptr<net::Stream>> reach_server();
  Task<> run_connection(std::unique_ptr<net::Stream> stream);
  /// Now and then, starts leave_old_addresses(). A busy connection would otherwise stay with a server for ever.
  void follow_name();
  static Task<> leave_old_addresses(std::shared_ptr<EndpointPool> self);
  void connect_failed(const Error& error);
  void connection_ended(const LiveConnection& connection);
  void back_off();
  bool is_backing_off() const { return failures_ > 0 && steady_now() < next_attempt_; }

  const std::shared_ptr<const ClientConfig> config_;
  const Endpoint endpoint_;
  const ClientRoute route_;
  const ClientSettings settings_;
  /// Whether the server speaks HTTP/2; until that is negotiated, only one connection is opened.
  bool speaks_http2_;
  std::vector<LiveConnection*> live_;
  /// The connections before this position of `live_` have no free slot, so a search starts here.
  std::size_t busy_before_ = 0;
  std::size_t connecting_ = 0;
  std::list<Waiter*> waiters_;
  bool serving_waiters_ = false;
  std::uint32_t in_flight_ = 0;
  std::uint32_t failures_ = 0;
  TimePoint next_attempt_{};
  /// Not set if the endpoint is an address rather than a name.
  std::optional<TimePoint> next_name_check_;
  std::optional<TimePoint> failing_until_;
  std::optional<Error> last_failure_;
  bool closed_ = false;
};

}  // namespace skerry::http::internal
