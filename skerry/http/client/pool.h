// SPDX-License-Identifier: Apache-2.0
//
// ClientPool holds a client's connections on one worker. It resolves an authority, asks the balancer for an endpoint,
// and passes the request to that endpoint's EndpointPool. Use it only on its worker.
#pragma once

#include <chrono>
#include <compare>
#include <list>
#include <map>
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

/// What all pools of a client share; does not change.
struct ClientConfig {
  ClientOptions options;
  ClientSettings settings;
};

/// What lies between the client and the server that answers. The same address may be reached by several.
struct ClientRoute {
  /// Whom the certificate must be for; empty: no TLS.
  std::string tls_host = {};
  /// The proxy that stands at the endpoint; null: the server itself does.
  const Proxy* proxy = nullptr;
  /// The server that the proxy opens a tunnel to; empty: the proxy is handed the requests.
  std::string tunnel_to = {};

  friend auto operator<=>(const ClientRoute&, const ClientRoute&) = default;
};

/// Asks the proxy at the other end for a tunnel to the server ("host:port"). UNAVAILABLE when it refuses.
Task<std::unique_ptr<net::Stream>> open_tunnel(std::unique_ptr<net::Stream> stream, std::string server,
                                               std::string authorization);

class EndpointPool final : public ExchangeObserver, public std::enable_shared_from_this<EndpointPool> {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  EndpointPool(std::shared_ptr<const ClientConfig> config, Endpoint endpoint, ClientRoute route);
  ~EndpointPool() override;

  /// Starts a request on a connection, after waiting for one where that is necessary. Fails, safe to retry, when there
  /// is none to be had. `head` must stay until the task has ended.
  Task<std::shared_ptr<ClientExchange>> start(const RequestHead* head, bool end);

  EndpointState state() const;
  ClientEndpoint describe() const;
  const Endpoint& endpoint() const { return endpoint_; }
  const ClientRoute& route() const { return route_; }
  /// Ends the connections when their requests are complete, and makes no more.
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
  ClientProtocol* free_connection() const;
  void serve_waiters();
  void finish_waiter(Waiter& waiter, Result<std::shared_ptr<ClientExchange>> result);
  void fail_waiters(const Error& error);
  /// Connections that are being made, or whose server has not spoken yet.
  std::size_t coming_connections() const;
  void connect_as_needed();
  static Task<> keep_connection(std::shared_ptr<EndpointPool> self);
  Task<std::unique_ptr<net::Stream>> connect();
  /// The part of it before TLS.
  Task<std::unique_ptr<net::Stream>> reach_server();
  Task<> run_connection(std::unique_ptr<net::Stream> stream);
  void connect_failed(const Error& error);
  void connection_ended(const LiveConnection& connection);
  void back_off();
  bool is_backing_off() const { return failures_ > 0 && steady_now() < next_attempt_; }

  const std::shared_ptr<const ClientConfig> config_;
  const Endpoint endpoint_;
  const ClientRoute route_;
  const ClientSettings settings_;
  /// Whether the server speaks HTTP/2; as long as that is to be agreed on, one connection is tried first.
  bool speaks_http2_;
  std::vector<LiveConnection*> live_;
  std::size_t connecting_ = 0;
  std::list<Waiter*> waiters_;
  bool serving_waiters_ = false;
  std::uint32_t in_flight_ = 0;
  std::uint32_t failures_ = 0;
  TimePoint next_attempt_{};
  std::optional<Error> last_failure_;
  bool closed_ = false;
};

/// Finds endpoints and starts requests on them.
class ClientPool final : public std::enable_shared_from_this<ClientPool> {
 public:
  explicit ClientPool(std::shared_ptr<const ClientConfig> config) : config_(std::move(config)) {}
  const ClientOptions& options() const { return config_->options; }

  /// Starts a request on one of the authority's endpoints, trying others where one cannot be reached. `head` must stay
  /// until the task has ended.
  Task<std::shared_ptr<ClientExchange>> start(const RequestHead* head, bool end);
  /// The same on a given endpoint.
  Task<std::shared_ptr<ClientExchange>> start_at(Endpoint endpoint, const RequestHead* head, bool end);
  void close();
  std::vector<ClientEndpoint> describe() const;

  /// The budget for repeating requests like this one; null where the client knows too many authorities.
  std::shared_ptr<RetryBudget> retry_budget(const RequestHead& head);

 private:
  /// The endpoints of one authority, by one scheme.
  struct Target {
    std::string authority;
    ClientRoute route;
    RetryBudget retry_budget;
    Mutex resolving;
    bool resolved = false;
    std::shared_ptr<const Endpoints> endpoints;
    std::vector<std::shared_ptr<EndpointPool>> pools;
    /// Follows the changes; null when it has ended.
    skerry::internal::Fiber* watcher = nullptr;
  };

  Result<std::shared_ptr<Target>> target_of(std::string scheme, const std::string& authority);
  Task<std::shared_ptr<Target>> resolved_target(std::shared_ptr<Target> target);
  static Task<> watch(std::shared_ptr<ClientPool> self, std::shared_ptr<Target> target, Live<Endpoints> live);
  void set_endpoints(Target& target, std::shared_ptr<const Endpoints> endpoints);
  std::shared_ptr<EndpointPool> pool_of(Endpoint endpoint, const ClientRoute& route);
  /// Closes the pools that `target` had and nobody has any more.
  void drop_pools(const std::vector<std::shared_ptr<EndpointPool>>& former);
  /// Forgets the authorities to which there are no connections, and then the pools that nobody asks.
  void forget_idle_targets();
  void forget_idle_pools();
  bool is_in_a_target(const std::shared_ptr<EndpointPool>& pool) const;
  std::optional<std::size_t> pick(const Target& target, std::optional<std::size_t> avoid);

  const std::shared_ptr<const ClientConfig> config_;
  /// By scheme and authority.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Target>> targets_;
  /// By address and route: what was proved for one name is not asked of another.
  std::map<std::pair<net::HostPort, ClientRoute>, std::shared_ptr<EndpointPool>> pools_;
  std::vector<EndpointState> states_;
  bool closed_ = false;
};

}  // namespace skerry::http::internal
