// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/pool.h"

#include <algorithm>
#include <set>
#include <utility>

#include "skerry/async/go.h"
#include "skerry/base/defer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/failing_endpoints.h"
#include "skerry/http/internal/fixed_name_tls_client.h"
#include "skerry/http/internal/on_demand_resolver.h"
#include "skerry/http/uri.h"
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::http::internal {
namespace {

constexpr std::string_view kHttps = "https";

/// The host name to verify the certificate against; empty without TLS.
std::string tls_host_of(const std::string& scheme, const std::string& authority, const ClientOptions& options,
                        const Endpoint* chosen = nullptr) {
  if (scheme != kHttps && !net::internal::ServiceTlsClient::encrypts(options.tls.get(), authority)) return {};
  if (const auto* fixed = dynamic_cast<const FixedNameTlsClient*>(options.tls.get())) {
    if (!fixed->name().empty()) return fixed->name();
    if (chosen != nullptr) return chosen->address.host;
  }
  const Result<Authority> parsed = Authority::parse(authority);
  return parsed ? parsed->host : authority;
}

/// Returns the route to the authority's server under these options.
ClientRoute route_to(const std::string& scheme, const std::string& authority, const ClientOptions& options) {
  ClientRoute route{.tls_host = tls_host_of(scheme, authority, options)};
  const bool https = !route.tls_host.empty();
  const Result<Authority> parsed = Authority::parse(authority);
  // An invalid authority is rejected when the request is sent.
  if (!parsed) return route;
  route.proxy = options.proxies.choose(https, *parsed);
  // Only HTTP/1.1 can be sent to a proxy without a tunnel.
  if (route.proxy != nullptr && (https || options.protocol == Protocol::kHttp2)) {
    route.tunnel_to = net::HostPort{parsed->host, parsed->port.value_or(default_port(scheme))}.to_string();
  }
  return route;
}

}  // namespace

Result<std::shared_ptr<ClientPool::Target>> ClientPool::target_of(std::string scheme, const std::string& authority) {
  // The default scheme is plain HTTP.
  if (scheme != kHttps) scheme.clear();
  auto found = targets_.find(std::pair(scheme, authority));
  if (found != targets_.end()) return found->second;
  if (targets_.size() >= kMaxClientTargets) forget_idle_targets();
  if (targets_.size() >= kMaxClientTargets) {
    return fail(Error::resource_exhausted("the HTTP client has reached its limit of {} authorities", targets_.size())
                    .as_server_fault());
  }
  auto target = std::make_shared<Target>();
  target->authority = authority;
  target->route = route_to(scheme, authority, config_->options);
  targets_.emplace(std::pair(std::move(scheme), authority), target);
  return target;
}

Task<std::shared_ptr<ClientPool::Target>> ClientPool::resolved_target(std::shared_ptr<Target> target) {
  // Concurrent requests wait here for the first lookup to finish.
  const Mutex::Guard guard = co_await target->resolving.lock();
  if (target->resolved) co_return std::move(target);
  const Proxy* proxy = target->route.proxy;
  std::optional<Live<Endpoints>> found;
  if (proxy != nullptr) {
    found.emplace(Endpoints{{.address = proxy->address}});
  } else {
    found.emplace(co_await config_->options.resolver->resolve(target->authority));
  }
  const Live<Endpoints> live = *std::move(found);
  if (closed_) co_return mark_retry_safe(Error::unavailable("the client is closed"));
  target->resolved = true;
  go_named("http endpoints", &ClientPool::watch, shared_from_this(), target, live);
  set_endpoints(*target, live.get());
  co_return std::move(target);
}

std::shared_ptr<RetryBudget> ClientPool::retry_budget(const RequestHead& head) {
  const Result<std::shared_ptr<Target>> target = target_of(head.scheme, head.authority);
  return target ? std::shared_ptr<RetryBudget>(*target, &(*target)->retry_budget) : nullptr;
}

Task<> ClientPool::watch(std::shared_ptr<ClientPool> self, std::shared_ptr<Target> target, Live<Endpoints> live) {
  target->watcher = skerry::internal::Fiber::current();
  const Defer gone([&] { target->watcher = nullptr; });
  Live<Endpoints>::Watcher watcher = live.watch();
  // Apply any changes since the first lookup.
  self->set_endpoints(*target, live.get());
  while (!self->closed_) self->set_endpoints(*target, co_await watcher.changed());
}

void ClientPool::set_endpoints(Target& target, std::shared_ptr<const Endpoints> endpoints) {
  if (closed_ || target.endpoints == endpoints) return;
  std::vector<std::shared_ptr<EndpointPool>> pools;
  const auto* registry = dynamic_cast<const OnDemandResolver*>(config_->options.resolver.get());
  for (const Endpoint& endpoint : *endpoints) {
    ClientRoute route = target.route;
    if (route.tls_host.empty() && registry != nullptr && registry->needs_tls(endpoint))
      route.tls_host = endpoint.address.host;
    pools.push_back(pool_of(endpoint, route));
  }
  target.endpoints = std::move(endpoints);
  const std::vector<std::shared_ptr<EndpointPool>> former = std::exchange(target.pools, std::move(pools));
  drop_pools(former);
}

std::shared_ptr<EndpointPool> ClientPool::pool_of(Endpoint endpoint, const ClientRoute& route) {
  if (endpoint.address.port == 0 && !endpoint.address.is_unix()) {
    endpoint.address.port = default_port(route.tls_host.empty() ? "http" : kHttps);
  }
  std::shared_ptr<EndpointPool>& pool = pools_[{endpoint.address, route, endpoint.tag}];
  if (!pool) pool = std::make_shared<EndpointPool>(config_, std::move(endpoint), route);
  return pool;
}

bool ClientPool::is_in_a_target(const std::shared_ptr<EndpointPool>& pool) const {
  return std::ranges::any_of(targets_, [&](const auto& entry) {
    return std::ranges::find(entry.second->pools, pool) != entry.second->pools.end();
  });
}

void ClientPool::drop_pools(const std::vector<std::shared_ptr<EndpointPool>>& former) {
  for (const std::shared_ptr<EndpointPool>& pool : former) {
    if (is_in_a_target(pool)) continue;
    pool->close();
    const auto found = pools_.find({pool->endpoint().address, pool->route(), pool->endpoint().tag});
    if (found != pools_.end() && found->second == pool) pools_.erase(found);
  }
}

void ClientPool::forget_idle_targets() {
  std::erase_if(targets_, [](const auto& entry) {
    const Target& target = *entry.second;
    const auto is_idle = [](const std::shared_ptr<EndpointPool>& pool) { return pool->is_idle(); };
    // A target without a watcher is still being resolved.
    if (target.watcher == nullptr || !std::ranges::all_of(target.pools, is_idle)) return false;
    target.watcher->cancel(skerry::internal::CancelState::kCancelled);
    return true;
  });
  forget_idle_pools();
}

// Does not close the pools: a request between attempts may still need one.
void ClientPool::forget_idle_pools() {
  std::set<std::shared_ptr<EndpointPool>> used;
  for (const auto& [name, target] : targets_) used.insert(target->pools.begin(), target->pools.end());
  std::erase_if(pools_, [&](const auto& entry) { return entry.second->is_idle() && !used.contains(entry.second); });
}

std::optional<std::size_t> ClientPool::pick(const Target& target, std::optional<std::size_t> avoid) {
  states_.clear();
  for (const std::shared_ptr<EndpointPool>& pool : target.pools) states_.push_back(pool->state());
  level_failing_endpoints(states_, [&](std::size_t index) { return target.pools[index]->is_failing(); });
  return config_->options.balancer->pick(*target.endpoints, states_, avoid);
}

Task<std::shared_ptr<ClientExchange>> ClientPool::start(const RequestHead* head, bool end) {
  std::shared_ptr<Target> target = co_await target_of(head->scheme, head->authority);
  if (target->watcher != nullptr && target->pools.empty() &&
      dynamic_cast<OnDemandResolver*>(config_->options.resolver.get()) != nullptr) {
    target->watcher->cancel(skerry::internal::CancelState::kCancelled);
    targets_.erase({head->scheme == kHttps ? head->scheme : std::string(), head->authority});
    target = co_await target_of(head->scheme, head->authority);
  }
  if (!target->resolved) target = co_await resolved_target(std::move(target));
  std::shared_ptr<EndpointPool> failed;
  Error last = mark_retry_safe(Error::unavailable("there is no endpoint for {}", head->authority).as_server_fault());
  for (std::size_t attempt = 0; attempt < config_->options.max_attempts; ++attempt) {
    // The endpoints may have changed since the last attempt.
    const auto place = std::ranges::find(target->pools, failed);
    std::optional<std::size_t> avoid;
    if (failed && place != target->pools.end()) avoid = static_cast<std::size_t>(place - target->pools.begin());
    const std::optional<std::size_t> index = pick(*target, avoid);
    if (!index || *index >= target->pools.size()) break;
    std::shared_ptr<EndpointPool> pool = target->pools[*index];
    Result<std::shared_ptr<ClientExchange>> exchange = co_await pool->start(head, end).result();
    if (exchange || !is_retry_safe(exchange.error())) co_return co_await std::move(exchange);
    last = std::move(exchange).error();
    failed = std::move(pool);
  }
  co_return std::move(last);
}

Task<std::shared_ptr<ClientExchange>> ClientPool::start_at(Endpoint endpoint, const RequestHead* head, bool end) {
  if (pools_.size() >= kMaxClientTargets) forget_idle_pools();
  if (pools_.size() >= kMaxClientTargets) {
    co_return Error::resource_exhausted("the HTTP client has reached its limit of {} endpoints", pools_.size())
        .as_server_fault();
  }
  // An explicit endpoint bypasses the proxy.
  const ClientRoute route{.tls_host = tls_host_of(head->scheme, head->authority, config_->options, &endpoint)};
  const auto found = pools_.lower_bound({endpoint.address, route, nullptr});
  const bool is_known =
      found != pools_.end() && found->second->endpoint().address == endpoint.address && found->second->route() == route;
  std::shared_ptr<EndpointPool> pool = is_known ? found->second : pool_of(std::move(endpoint), route);
  co_return co_await pool->start(head, end);
}

std::vector<ClientEndpoint> ClientPool::describe() const {
  std::vector<ClientEndpoint> endpoints;
  for (const auto& [address, pool] : pools_) endpoints.push_back(pool->describe());
  return endpoints;
}

void ClientPool::close() {
  closed_ = true;
  for (const auto& [authority, target] : targets_) {
    if (target->watcher != nullptr) target->watcher->cancel(skerry::internal::CancelState::kCancelled);
  }
  for (const auto& [address, pool] : pools_) pool->close();
}

}  // namespace skerry::http::internal
