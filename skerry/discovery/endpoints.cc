// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/endpoints.h"

#include <algorithm>
#include <map>
#include <numeric>

#include "skerry/base/clock.h"

namespace skerry::discovery {
namespace {

const Endpoint* known_endpoint(const Endpoints* previous, const Instance& instance) {
  if (previous == nullptr) return nullptr;
  const auto& all = previous->all();
  const auto at =
      std::lower_bound(all.begin(), all.end(), instance.id,
                       [](const auto& endpoint, const std::string& id) { return endpoint->instance().id < id; });
  // The same id with a different address is a different process.
  const bool same =
      at != all.end() && (*at)->instance().id == instance.id && (*at)->instance().address == instance.address;
  return same ? at->get() : nullptr;
}

// Decides which instances of a service receive calls.
class CallableRule {
 public:
  CallableRule(const std::vector<Instance>& instances, const BalancingPolicy& policy) {
    std::size_t lost = 0;
    std::size_t live = 0;
    std::size_t healthy = 0;
    for (const Instance& instance : instances) {
      if (!is_offered(instance)) continue;
      ++(instance.status.lost ? lost : live);
      if (!instance.status.lost && instance.status.healthy) ++healthy;
    }
    takes_lost_ = lost > live;
    takes_unhealthy_ = healthy == 0 || healthy * 100 < live * policy.panic_threshold;
  }

  bool admits(const Instance& instance) const {
    return is_offered(instance) && (takes_lost_ || !instance.status.lost) &&
           (takes_unhealthy_ || instance.status.healthy);
  }

 private:
  static bool is_offered(const Instance& instance) { return instance.weight > 0 && !instance.status.drained; }

  bool takes_lost_ = false;
  bool takes_unhealthy_ = false;
};

void add_pools(EndpointGroup& group, const http::Endpoints& addresses) {
  std::vector<const Instance*> instances;
  // The empty name sorts first and stands for all zones.
  std::map<std::string, std::vector<std::uint32_t>> zones;
  for (std::uint32_t index = 0; index < addresses.size(); ++index) {
    const Instance& instance = Endpoint::of(addresses[index])->instance();
    instances.push_back(&instance);
    zones[""].push_back(index);
    // All callers must map a key to the same instance.
    const bool is_host =
        instance.zone.starts_with(kHostZonePrefix) && group.policy.algorithm != Algorithm::kConsistentHash;
    if (is_host || (group.policy.same_zone_first && !instance.zone.empty())) zones[instance.zone].push_back(index);
  }
  for (auto& [zone, members] : zones) {
    group.pools.push_back(std::make_shared<EndpointPool>(zone, std::move(members), instances, group.policy.algorithm));
  }
  const bool has_schedule = !group.pools.empty() && group.policy.algorithm != Algorithm::kRoundRobin;
  group.schedule = has_schedule ? group.pools.front()->schedule : make_schedule(group.weights);
}

}  // namespace

Endpoints::Endpoints(std::vector<Instance> instances, const Endpoints* previous, BalancingPolicy policy) {
  std::sort(instances.begin(), instances.end(), [](const Instance& a, const Instance& b) { return a.id < b.id; });
  const CallableRule rule(instances, policy);
  auto group = std::make_shared<EndpointGroup>();
  group->policy = std::move(policy);
  // The first instances have no slow start: there are no others to take their calls.
  const auto since = previous != nullptr && !previous->addresses().empty() ? steady_now() : EndpointLoad::TimePoint();
  for (Instance& instance : instances) {
    const Endpoint* known = known_endpoint(previous, instance);
    std::shared_ptr<OutlierState> outlier =
        known != nullptr ? known->shared_outlier() : std::make_shared<OutlierState>();
    // Uncallable instances are still listed, for display.
    Result<net::HostPort> address = net::HostPort::parse(instance.address);
    const bool callable = rule.admits(instance) && address.has_value();
    const bool lost = instance.status.lost;
    std::shared_ptr<EndpointLoad> load;
    if (callable) {
      load = known != nullptr && known->load()
                 ? known->load()
                 : std::make_shared<EndpointLoad>(lost ? EndpointLoad::TimePoint() : since);
      group->weights.push_back(instance.weight);
      group->outliers.push_back(outlier);
      group->loads.push_back(load);
    }
    auto endpoint = std::make_shared<const Endpoint>(std::move(instance), std::move(outlier), group, std::move(load));
    if (callable) addresses_.push_back({.address = *std::move(address), .tag = endpoint});
    if (!lost) all_.push_back(std::move(endpoint));
  }
  add_pools(*group, addresses_);
}

// Smooth weighted round robin: per slot, each entry gains its weight; the highest is chosen and loses the total. This
// spreads {5, 1, 1} as a a b a c a a rather than a a a a a b c.
std::vector<std::uint32_t> make_schedule(std::vector<std::uint32_t> weights) {
  std::vector<std::uint32_t> schedule;
  const std::uint32_t divisor =
      std::accumulate(weights.begin(), weights.end(), 0U, std::gcd<std::uint32_t, std::uint32_t>);
  if (divisor == 0) return schedule;
  std::uint64_t sum = 0;
  for (std::uint32_t& weight : weights) sum += weight /= divisor;
  if (sum > kMaxScheduleSlots) {
    // Scale down, keeping at least one slot for every nonzero weight.
    const std::uint64_t before = sum;
    sum = 0;
    for (std::uint32_t& weight : weights) {
      weight = static_cast<std::uint32_t>(std::max<std::uint64_t>(1, weight * kMaxScheduleSlots / before));
      sum += weight;
    }
  }
  schedule.reserve(sum);
  if (sum == weights.size()) {
    schedule.resize(sum);
    std::iota(schedule.begin(), schedule.end(), 0U);
    return schedule;
  }
  std::vector<std::int64_t> credit(weights.size(), 0);
  for (std::uint64_t slot = 0; slot < sum; ++slot) {
    std::size_t richest = 0;
    for (std::size_t i = 0; i < weights.size(); ++i) {
      credit[i] += weights[i];
      if (credit[i] > credit[richest]) richest = i;
    }
    credit[richest] -= static_cast<std::int64_t>(sum);
    schedule.push_back(static_cast<std::uint32_t>(richest));
  }
  return schedule;
}

}  // namespace skerry::discovery
