// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/upstream.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

#include "platform/gateway/load_balancing/dns_instances.h"
#include "platform/gateway/load_balancing/health_checker.h"
#include "platform/gateway/load_balancing/upstream_client.h"
#include "platform/gateway/request_gate.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/stage/sockets.h"
#include "skerry/async/scope.h"
#include "skerry/base/internal/url.h"
#include "skerry/discovery/internal/secure_port.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/failing_endpoints.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// What speaks against an instance. Each penalty outweighs all smaller ones together.
constexpr unsigned kTriedPenalty = 1;
/// A client's requests can cause an ejection, but no failure of the active check.
constexpr unsigned kEjectedPenalty = 2;
constexpr unsigned kUnhealthyPenalty = 4;
constexpr unsigned kUnreachablePenalty = 8;
constexpr unsigned kExcludedPenalty = 16;

/// Shared by all upstreams, so that the system's certificate authorities are loaded once.
struct UpstreamDefaults final : Component {
  const std::shared_ptr<http::Resolver> resolver = std::make_shared<http::AuthorityResolver>();
  const std::shared_ptr<http::Balancer> balancer = std::make_shared<http::PowerOfTwoBalancer>();
  const std::shared_ptr<net::TlsClient> tls = net::TlsClient::with_system_authorities();
};

unsigned penalty_of(const InstancePtr& instance, const PickHistory& history, bool ignores_checks,
                    Upstream::TimePoint now) {
  if (!instance->connection->is_enabled() || std::ranges::count(history.excluded, instance) > 0)
    return kExcludedPenalty;
  return (std::ranges::count(history.tried, instance) > 0 ? kTriedPenalty : 0) +
         (!ignores_checks && instance->is_ejected(history.client, now) ? kEjectedPenalty : 0) +
         (!ignores_checks && instance->is_unhealthy(now) ? kUnhealthyPenalty : 0) +
         (instance->connection->is_tripped(now) ? kUnreachablePenalty : 0);
}

/// Rendezvous hashing with weights: all gateways agree, and an instance that comes or goes moves only its own callers.
std::size_t sticky_choice(const InstanceList& list, const std::vector<unsigned>& penalties, std::string_view key,
                          bool may_have_weights) {
  constexpr double kHashes = 4'294'967'296;
  const unsigned best = std::ranges::min(penalties);
  const std::uint64_t caller = sticky_hash(key);
  std::pair<double, std::size_t> chosen(-1, 0);
  for (std::size_t i = 0; i < penalties.size(); ++i) {
    if (penalties[i] != best) continue;
    const discovery::Endpoint* registered = may_have_weights ? discovery::Endpoint::of((*list.endpoints)[i]) : nullptr;
    const double weight = registered != nullptr ? registered->instance().weight : 1;
    const auto draw = static_cast<double>(sticky_hash(fmt::format("{} {}", list.instances[i]->name, caller)));
    chosen = std::max(chosen, {-weight / std::log((draw + 0.5) / kHashes), i});
  }
  return chosen.second;
}

}  // namespace

std::shared_ptr<Upstream> Upstream::of(Setup& setup, const Route& route) {
  const GatewayOptions& gateway = setup.options();
  const auto defaults = setup.component<UpstreamDefaults>("", [] { return std::make_shared<UpstreamDefaults>(); });
  const UpstreamSettings settings = setup.settings<UpstreamKeys>().of(route.upstream());
  UpstreamOptions options{.scheme = gateway.upstream_tls ? "https" : "http",
                          .authority = route.service,
                          .protocol = route.protocol,
                          .resolver = gateway.resolver,
                          .balancer = gateway.balancer ? gateway.balancer : defaults->balancer,
                          .tls = gateway.upstream_tls,
                          .connect_timeout = settings.connect_timeout.value_or(gateway.limits.connect_timeout),
                          .max_connections = gateway.limits.max_connections_per_endpoint,
                          .max_waiting_requests = gateway.limits.max_waiting_requests,
                          .max_response_header_bytes = gateway.limits.max_response_header_bytes,
                          .settings = settings};
  if (setup.settings<SupervisedServices>().http1.contains(route.service)) options.protocol = http::Protocol::kHttp1;
  if (is_socket_url(route.url)) {
    options.scheme = "http";
    options.authority = kSocketHost;
    options.resolver = defaults->resolver;
    options.tls = nullptr;
    options.max_connections = gateway.limits.max_connections_per_url;
    if (settings.addresses.empty()) options.settings.addresses = {{.host = route.url}};
  } else if (const Url url(route.url); !url.scheme.empty()) {
    // Only a health check speaks HTTP with the upstream of a TCP route.
    options.scheme = route.url.starts_with(kTcpScheme) ? "http" : url.scheme;
    options.authority = url.authority;
    options.resolver = defaults->resolver;
    options.tls = route.tls ? route.tls : defaults->tls;
    options.max_connections = gateway.limits.max_connections_per_url;
  }
  if (settings.max_connections) options.max_connections = *settings.max_connections;
  const std::shared_ptr<MechanismBoard> board = MechanismBoard::of(setup);
  const auto attempts =
      setup.component<AttemptMetrics>("", [&] { return std::make_shared<AttemptMetrics>(setup.metrics()); });
  return setup.component<Upstream>(route.upstream(), options, [&] {
    return std::make_shared<Upstream>(route.upstream(), options, board, attempts, setup.metrics());
  });
}

Upstream::Upstream(std::string name, UpstreamOptions options, std::shared_ptr<MechanismBoard> board,
                   std::shared_ptr<AttemptMetrics> attempts, telemetry::Metrics& metrics)
    : name_(std::move(name)),
      options_(std::move(options)),
      policy_balancer_(dynamic_cast<discovery::PolicyBalancer*>(options_.balancer.get())),
      board_(std::move(board)),
      retries_(board_->get("retry", name_)),
      timeouts_(board_->get("timeouts", name_)),
      fail_open_(board_->get("panic_threshold", name_)),
      attempts_(std::move(attempts)),
      metrics_(metrics, name_),
      client_(upstream_client_options(options_)),
      // A RetryBudget spends only the upper half of its tokens.
      budget_(2.0 * options_.settings.retry_budget.burst, options_.settings.retry_budget.percent / 100.0) {}

Task<> Upstream::run() {
  const Live<http::Endpoints> source = co_await resolve();
  co_await with_scope([&](Scope& scope) -> Task<> {
    if (options_.settings.health_check) scope.go(run_health_checks, options_, instances_);
    Live<http::Endpoints>::Watcher watcher = source.watch();
    scope.go(follow_dns, options_, source, LookUpHost(net::resolve));
    while (true) {
      update(source);
      (void)co_await watcher.changed();
    }
  });
}

Task<Live<http::Endpoints>> Upstream::resolve() {
  http::Endpoints fixed;
  for (const net::HostPort& address : options_.settings.addresses) fixed.push_back({.address = address});
  Live<http::Endpoints> source(fixed);
  if (fixed.empty()) source = co_await options_.resolver->resolve(options_.authority);
  update(source);
  co_return std::move(source);
}

void Upstream::update(const Live<http::Endpoints>& source) {
  const std::lock_guard lock(update_mutex_);
  const std::shared_ptr<const InstanceList> previous = instances_.get();
  InstanceList list{.endpoints = source.get()};
  if (list.endpoints == previous->endpoints) return;
  std::map<net::HostPort, InstancePtr> known;
  for (const InstancePtr& instance : previous->instances) known[instance->address] = instance;
  for (const http::Endpoint& endpoint : *list.endpoints) {
    net::HostPort address = endpoint.address;
    if (address.port == 0 && !address.is_unix()) address.port = http::default_port(options_.scheme);
    InstancePtr& instance = known[address];
    if (!instance) instance = make_instance(address);
    list.instances.push_back(instance);
    const discovery::Endpoint* registered = policy_balancer_ != nullptr ? discovery::Endpoint::of(endpoint) : nullptr;
    instance->is_secure = !options_.tls && discovery::has_secure_port(registered);
    list.meters.push_back(attempts_->meter_of(registered != nullptr ? registered->instance().id : instance->name));
  }
  instances_.set(std::move(list));
}

InstancePtr Upstream::make_instance(const net::HostPort& address) const {
  auto instance = std::make_shared<UpstreamInstance>();
  instance->address = address;
  instance->name = address.to_string();
  const std::string name = name_ + "@" + instance->name;
  instance->connection = board_->get("instance", name);
  if (options_.settings.outlier_detection) instance->ejection = board_->get("outlier_detection", name);
  if (options_.settings.health_check) instance->health = board_->get("health_check", name, "healthy");
  return instance;
}

bool Upstream::ignores_checks(const InstanceList& list, ClientKey client, TimePoint now) {
  std::size_t total = 0;
  std::size_t healthy = 0;
  std::size_t unhealthy = 0;
  std::size_t ejected = 0;
  for (const InstancePtr& instance : list.instances) {
    if (!instance->connection->is_enabled()) continue;
    ++total;
    if (instance->is_unhealthy(now)) {
      ++unhealthy;
    } else {
      ++(instance->is_ejected(client, now) ? ejected : healthy);
    }
  }
  const bool too_few = healthy * 100 < total * options_.settings.panic_threshold && fail_open_->is_enabled();
  // A check that every instance fails penalises all alike, which leaves the other check in force.
  const bool ignores = total > 0 && (unhealthy == total || ejected == total || too_few);
  if (ignores == fail_open_->is_tripped(now)) return too_few;
  if (ignores) {
    fail_open_->note("ignoring_checks",
                     fmt::format("{} of {} instances are healthy, so all get requests", healthy, total));
  } else {
    fail_open_->clear();
  }
  return too_few;
}

const discovery::BalancingPolicy* Upstream::policy_of(const InstanceList& list) const {
  const discovery::Endpoint* first =
      policy_balancer_ != nullptr ? discovery::Endpoint::of(list.endpoints->front()) : nullptr;
  return first != nullptr ? &first->group().policy : nullptr;
}

std::shared_ptr<discovery::EndpointLoad> Upstream::latency_of(const InstanceList& list,
                                                              const InstancePtr& instance) const {
  const discovery::BalancingPolicy* policy = policy_of(list);
  if (policy == nullptr || policy->algorithm != discovery::Algorithm::kLeastLatency) return nullptr;
  const auto index = static_cast<std::size_t>(std::ranges::find(list.instances, instance) - list.instances.begin());
  return discovery::Endpoint::of((*list.endpoints)[index])->load();
}

InstancePtr Upstream::pick(const InstanceList& list, const PickHistory& history, const http::Headers& request,
                           TimePoint now) {
  const std::vector<InstancePtr>& instances = list.instances;
  const bool ignores = ignores_checks(list, history.client, now);
  thread_local std::vector<unsigned> penalties;
  penalties.clear();
  for (const InstancePtr& instance : instances) penalties.push_back(penalty_of(instance, history, ignores, now));
  const auto best = std::ranges::min_element(penalties);
  if (best == penalties.end() || *best == kExcludedPenalty) return nullptr;
  const InstancePtr& first = instances[static_cast<std::size_t>(best - penalties.begin())];
  if (std::ranges::count(penalties, *best) == 1) return first;
  if (!history.sticky_key.empty())
    return instances[sticky_choice(list, penalties, history.sticky_key, policy_balancer_ != nullptr)];
  thread_local std::vector<http::EndpointState> states;
  states.clear();
  for (std::size_t i = 0; i < instances.size(); ++i) {
    states.push_back(
        {.in_flight = instances[i]->in_flight.load(std::memory_order_relaxed), .backing_off = penalties[i] != *best});
  }
  http::internal::level_failing_endpoints(
      states, [&](std::size_t i) { return now < instances[i]->failing_until.load(std::memory_order_relaxed); });
  const discovery::BalancingPolicy* policy = policy_of(list);
  const auto key = policy != nullptr && !policy->hash_header.empty() ? request.get(policy->hash_header) : std::nullopt;
  const std::size_t chosen = (key ? policy_balancer_->pick_for(*key, *list.endpoints, states, std::nullopt)
                                  : options_.balancer->pick(*list.endpoints, states, std::nullopt))
                                 .value_or(instances.size());
  return chosen < instances.size() && penalties[chosen] == *best ? instances[chosen] : first;
}

bool Upstream::may_eject(ClientKey affected, TimePoint now) const {
  const std::shared_ptr<const InstanceList> list = instances_.get();
  std::size_t ejected = 1;
  for (const InstancePtr& instance : list->instances) ejected += instance->is_ejected(affected, now) ? 1 : 0;
  return ejected * 100 <= list->instances.size() * options_.settings.outlier_detection->max_ejection_percent;
}

void Upstream::record(UpstreamInstance& instance, const AttemptOutcome& outcome, ClientKey client, TimePoint now) {
  if (!instance.ejection || !instance.ejection->is_enabled()) return;
  const OutlierSettings& settings = *options_.settings.outlier_detection;
  const discovery::OutlierPolicy policy{
      .consecutive_failures = settings.consecutive_failures,
      .base_ejection = settings.base_ejection_time,
      .max_ejection = std::max(settings.max_ejection_time, settings.base_ejection_time)};
  if (!outcome.is_failure(settings.statuses)) {
    instance.outlier.record(now, discovery::CallOutcome::kSucceeded, policy);
    instance.failed_for.store(kNoClient, std::memory_order_relaxed);
    return;
  }
  // A request can provoke a status, a timeout or a reset. Only an instance that it never reached is away for everybody.
  ClientKey affected = outcome.error != nullptr && http::is_retry_safe(*outcome.error) ? kEveryClient : client;
  const ClientKey earlier = (instance.ejection->is_tripped(now) ? instance.ejected_for : instance.failed_for).load();
  if (earlier != kNoClient && earlier != affected) affected = kEveryClient;
  instance.failed_for = affected;
  const bool allowed = may_eject(affected, now);
  if (allowed) {
    instance.ejected_for = affected;
    show_affected_clients(*instance.ejection, affected != kEveryClient);
  }
  instance.outlier.record(now, discovery::CallOutcome::kFailed, policy, allowed);
  // This also resumes an ejection that an active check has cut short.
  if (!allowed || !instance.outlier.ejected(now) || instance.ejection->is_tripped(now)) return;
  const TimePoint until = instance.outlier.ejected_until();
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(until - now).count();
  instance.ejection->trip(
      "ejected", fmt::format("for {}s after repeated failures; last: {}", seconds, outcome.to_string()), until);
}

bool Upstream::take_retry(const AttemptOutcome& cause) {
  if (!retries_->is_enabled()) return false;
  const bool allowed = budget_.take();
  if (allowed) budget_debt_.fetch_add(100, std::memory_order_relaxed);
  retries_->note(allowed ? "retrying" : "budget_exhausted", cause.to_string());
  return allowed;
}

void Upstream::earn_retry() {
  if (budget_debt_.load(std::memory_order_relaxed) <= 0) return;
  budget_debt_.fetch_sub(options_.settings.retry_budget.percent, std::memory_order_relaxed);
  budget_.succeeded();
}

}  // namespace skerry::platform::gateway
