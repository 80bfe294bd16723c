// SPDX-License-Identifier: Apache-2.0
//
// An Upstream is a service or a URL with its instances, their health, its connections and its retry budget. Routes
// share it, and it survives reloads. For each attempt of a request:
//
// 1. GatewayOptions::resolver has supplied a service's live instances. A URL is one instance, unless it has
// `addresses`.
// 2. pick() narrows them to the best class that has any: reachable, passing the health checks, not yet tried. Health is
// thus only a preference, and no check can leave the list empty.
// 3. GatewayOptions::balancer picks one of those. The skerry binary follows the service's balancing policy
// (skerry/discovery/policy_balancer.h).
//
// Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "platform/gateway/load_balancing/upstream_instance.h"
#include "platform/gateway/protection/attempt_outcome.h"
#include "platform/gateway/protection/mechanism_board.h"
#include "platform/gateway/protection/protection_settings.h"
#include "platform/gateway/route.h"
#include "platform/gateway/telemetry/attempt_metrics.h"
#include "platform/gateway/telemetry/upstream_metrics.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/http/client.h"

namespace skerry::platform::gateway {

struct UpstreamOptions {
  std::string scheme;
  std::string authority;
  http::Protocol protocol;
  std::shared_ptr<http::Resolver> resolver;
  std::shared_ptr<http::Balancer> balancer;
  std::shared_ptr<net::TlsClient> tls;
  std::chrono::milliseconds connect_timeout;
  std::size_t max_connections;
  std::size_t max_waiting_requests;
  std::size_t max_response_header_bytes;
  UpstreamSettings settings;

  bool operator==(const UpstreamOptions&) const = default;
};

/// What the earlier attempts of a request have found out.
struct PickHistory {
  /// Who sent the request.
  ClientKey client = kEveryClient;
  /// If not empty, it decides among the best instances, in place of the balancer.
  std::string_view sticky_key;
  /// Picked again only if no other instance is as healthy.
  std::vector<InstancePtr> tried;
  /// Never picked again.
  std::vector<InstancePtr> excluded;
};

class Upstream final : public Component {
 public:
  using TimePoint = Mechanism::TimePoint;

  Upstream(std::string name, UpstreamOptions options, std::shared_ptr<MechanismBoard> board,
           std::shared_ptr<AttemptMetrics> attempts, telemetry::Metrics& metrics);
  static std::shared_ptr<Upstream> of(Setup& setup, const Route& route);

  const std::string& name() const { return name_; }
  const UpstreamOptions& options() const { return options_; }
  const Live<InstanceList>& instances() const { return instances_; }
  http::Client& client() { return client_; }
  UpstreamMetrics& metrics() { return metrics_; }
  const MechanismPtr& timeouts() const { return timeouts_; }

  /// Follows the resolver and runs the active health checks.
  Task<> run() override;
  /// Updates the instances now, for a request that finds none.
  Task<Live<http::Endpoints>> resolve();

  /// Returns null if every instance is drained or excluded.
  InstancePtr pick(const InstanceList& list, const PickHistory& history, const http::Headers& request, TimePoint now);
  /// Returns where to record the instance's latency, or null if the balancer does not need it.
  std::shared_ptr<discovery::EndpointLoad> latency_of(const InstanceList& list, const InstancePtr& instance) const;
  /// Feeds the passive health check.
  void record(UpstreamInstance& instance, const AttemptOutcome& outcome, ClientKey client, TimePoint now);

  /// Returns false if the budget is spent or retries are switched off.
  bool take_retry(const AttemptOutcome& cause);
  /// Call it for each request that needed no retry.
  void earn_retry();

 private:
  void update(const Live<http::Endpoints>& source);
  InstancePtr make_instance(const net::HostPort& address) const;
  bool ignores_checks(const InstanceList& list, ClientKey client, TimePoint now);
  /// Null unless the instances come from a registry and the balancer follows policies.
  const discovery::BalancingPolicy* policy_of(const InstanceList& list) const;
  /// Counts only the ejections that apply to `affected`, so that one client cannot use up the share for all.
  bool may_eject(ClientKey affected, TimePoint now) const;

  const std::string name_;
  const UpstreamOptions options_;
  /// `options_.balancer`, if it is of this type.
  discovery::PolicyBalancer* const policy_balancer_;
  const std::shared_ptr<MechanismBoard> board_;
  const MechanismPtr retries_;
  const MechanismPtr timeouts_;
  const MechanismPtr fail_open_;
  const std::shared_ptr<AttemptMetrics> attempts_;
  UpstreamMetrics metrics_;
  http::Client client_;
  std::mutex update_mutex_;
  const Live<InstanceList> instances_{InstanceList()};
  RetryBudget budget_;
  /// How far the budget is from full, in hundredths of a retry. A full budget costs requests no lock.
  std::atomic<std::int64_t> budget_debt_{0};
};

}  // namespace skerry::platform::gateway
