// SPDX-License-Identifier: Apache-2.0
//
// ClientPool holds a client's connections on one worker. It resolves an authority, asks the balancer for an endpoint,
// and passes the request to that endpoint's EndpointPool. Use it only on its worker.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/http/client.h"
#include "skerry/http/client/endpoint_pool.h"
#include "skerry/http/client/exchange.h"

namespace skerry::http::internal {

/// Finds endpoints and starts requests on them.
class ClientPool final : public std::enable_shared_from_this<ClientPool> {
 public:
  explicit ClientPool(std::shared_ptr<const ClientConfig> config) : config_(std::move(config)) {}
  const ClientOptions& options() const { return config_->options; }

  /// Starts a request on one of the authority's endpoints, skipping unreachable ones. `head` must outlive the task.
  Task<std::shared_ptr<ClientExchange>> start(const RequestHead* head, bool end);
  /// Like `start`, but on the given endpoint.
  Task<std::shared_ptr<ClientExchange>> start_at(Endpoint endpoint, const RequestHead* head, bool end);
  void close();
  std::vector<ClientEndpoint> describe() const;

  /// The retry budget of the request's authority. Null if the client tracks too many authorities.
  std::shared_ptr<RetryBudget> retry_budget(const RequestHead& head);

 private:
  /// The endpoints for one scheme and authority.
  struct Target {
    std::string authority;
    ClientRoute route;
    RetryBudget retry_budget;
    Mutex resolving;
    bool resolved = false;
    std::shared_ptr<const Endpoints> endpoints;
    std::vector<std::shared_ptr<EndpointPool>> pools;
    /// The task that watches for endpoint changes. Null once it has ended.
    skerry::internal::Fiber* watcher = nullptr;
  };

  Result<std::shared_ptr<Target>> target_of(std::string scheme, const std::string& authority);
  Task<std::shared_ptr<Target>> resolved_target(std::shared_ptr<Target> target);
  static Task<> watch(std::shared_ptr<ClientPool> self, std::shared_ptr<Target> target, Live<Endpoints> live);
  void set_endpoints(Target& target, std::shared_ptr<const Endpoints> endpoints);
  std::shared_ptr<EndpointPool> pool_of(Endpoint endpoint, const ClientRoute& route);
  /// Closes the pools in `former` that no target uses any more.
  void drop_pools(const std::vector<std::shared_ptr<EndpointPool>>& former);
  /// Evicts authorities without connections, and then unused pools.
  void forget_idle_targets();
  void forget_idle_pools();
  bool is_in_a_target(const std::shared_ptr<EndpointPool>& pool) const;
  std::optional<std::size_t> pick(const Target& target, std::optional<std::size_t> avoid);

  const std::shared_ptr<const ClientConfig> config_;
  /// Keyed by scheme and authority.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Target>> targets_;
  /// Keyed by address and route, so that a connection verified for one host name is not reused for another.
  /// The tag is in the key because the balancer gets reports under it, and several instances may have one address.
  std::map<std::tuple<net::HostPort, ClientRoute, std::shared_ptr<const void>>, std::shared_ptr<EndpointPool>> pools_;
  std::vector<EndpointState> states_;
  bool closed_ = false;
};

}  // namespace skerry::http::internal
