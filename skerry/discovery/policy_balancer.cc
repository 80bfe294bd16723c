// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/policy_balancer.h"

#include <algorithm>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/http/internal/power_of_two.h"
#include "skerry/telemetry/ambient.h"

namespace skerry::discovery {
namespace {

using Choice = std::optional<std::size_t>;

// Random draws before falling back to a scan.
constexpr int kMaxPolicyDraws = 10;
// The share of its weight with which an instance begins its slow start.
constexpr double kSlowStartShare = 0.1;

// A dying process breaks its connections a moment before it stops accepting new ones, which would fail a second call.
constexpr std::chrono::milliseconds kBrokenConnectionPause{250};

// What a pick asks of an endpoint, from the most to the least.
enum class Demand : std::uint8_t { kWarm, kHealthy, kReachable, kUntried, kNothing };

// One pick. Reads the clock only if an ejection, a slow start or a latency needs it.
class PolicyPick {
 public:
  PolicyPick(const EndpointGroup& group, const std::vector<http::EndpointState>& states, Choice avoid,
             const BalancerOptions& options, std::string_view key)
      : group_(group), states_(states), avoid_(avoid), options_(options) {
    if (!key.empty()) hash_ = stable_hash(key);
  }

  Choice from(const EndpointPool& pool, Demand demand) {
    demand_ = demand;
    if (hash_) return by_hash(pool);
    const Algorithm algorithm = group_.policy.algorithm;
    if (algorithm == Algorithm::kRoundRobin || algorithm == Algorithm::kWeighted) return in_turn(pool);
    if (pool.members.size() == 1) return scan(pool, 0, std::nullopt);
    return http::internal::pick_power_of_two([&](Choice except) { return draw(pool, except); },
                                             [&](std::size_t a, std::size_t b) { return less_loaded(a, b); });
  }

 private:
  EndpointLoad::TimePoint now() {
    if (!now_) now_ = options_.clock();
    return *now_;
  }

  // One random number serves two draws. A multiplication scales it, since a division would take as long as the pick.
  std::size_t random(std::size_t bound) {
    if (options_.random) return options_.random(bound);
    if (bits_ == 0) bits_ = random_u64();
    return ((std::exchange(bits_, bits_ >> 32) & 0xffff'ffff) * bound) >> 32;
  }

  // An instance in its slow start is passed over at random, or for a shrinking set of keys.
  bool is_warm(std::size_t index) {
    const EndpointLoad::TimePoint since = group_.loads[index]->since();
    if (group_.policy.slow_start_ms == 0 || since == EndpointLoad::TimePoint()) return true;
    const double share = std::chrono::duration<double, std::milli>(now() - since).count() / group_.policy.slow_start_ms;
    constexpr std::size_t kSteps = 1024;
    return share >= 1 ||
           static_cast<double>(hash_ ? *hash_ % kSteps : random(kSteps)) < std::max(share, kSlowStartShare) * kSteps;
  }

  bool usable(std::size_t index) {
    if (demand_ <= Demand::kUntried && index == avoid_) return false;
    if (demand_ <= Demand::kReachable && states_[index].backing_off) return false;
    if (demand_ > Demand::kHealthy) return true;
    const auto until = std::max(group_.outliers[index]->ejected_until(), group_.loads[index]->avoided_until());
    if (until != OutlierState::TimePoint() && now() < until) return false;
    return demand_ != Demand::kWarm || is_warm(index);
  }

  Choice scan(const EndpointPool& pool, std::size_t start, Choice except) {
    const Choice place = http::internal::first_usable(pool.members.size(), start, [&](std::size_t at) {
      return pool.members[at] != except && usable(pool.members[at]);
    });
    return place ? Choice(pool.members[*place]) : std::nullopt;
  }

  Choice in_turn(const EndpointPool& pool) {
    const auto slots = static_cast<std::uint32_t>(pool.schedule.size());
    for (std::uint32_t tries = 0; tries < slots; ++tries) {
      const std::size_t index = pool.schedule[pool.next.fetch_add(1, std::memory_order_relaxed) % slots];
      if (usable(index)) return index;
    }
    // Other threads also advance the counter, so the loop may have missed some slots.
    return scan(pool, 0, std::nullopt);
  }

  Choice by_hash(const EndpointPool& pool) {
    std::size_t place = pool.ring_place(*hash_);
    for (std::size_t step = 0; step < pool.ring.size(); ++step, ++place) {
      if (place == pool.ring.size()) place = 0;
      if (usable(pool.ring[place].index)) return pool.ring[place].index;
      // There are far fewer members than points.
      if (step == 0 && !scan(pool, 0, std::nullopt)) break;
    }
    return std::nullopt;
  }

  Choice draw(const EndpointPool& pool, Choice except) {
    for (int i = 0; i < kMaxPolicyDraws; ++i) {
      const std::size_t index = pool.schedule[random(pool.schedule.size())];
      if (index != except && usable(index)) return index;
    }
    return scan(pool, random(pool.members.size()), except);
  }

  // With nothing in flight the first draw wins, which follows the weights.
  bool less_loaded(std::size_t a, std::size_t b) {
    double load_a = states_[a].in_flight;
    double load_b = states_[b].in_flight;
    if (group_.policy.algorithm == Algorithm::kLeastLatency) {
      const auto latency_a = static_cast<double>(group_.loads[a]->latency(now()));
      const auto latency_b = static_cast<double>(group_.loads[b]->latency(now()));
      if (latency_a > 0 && latency_b > 0) {
        load_a = (load_a + 1) * latency_a;
        load_b = (load_b + 1) * latency_b;
      }
    }
    return load_a * group_.weights[b] < load_b * group_.weights[a];
  }

  const EndpointGroup& group_;
  const std::vector<http::EndpointState>& states_;
  const Choice avoid_;
  const BalancerOptions& options_;
  std::optional<std::uint64_t> hash_;
  std::optional<EndpointLoad::TimePoint> now_;
  std::uint64_t bits_ = 0;
  Demand demand_ = Demand::kWarm;
};

}  // namespace

PolicyBalancer::PolicyBalancer(std::string zone, BalancerOptions options)
    : zone_(std::move(zone)), options_(std::move(options)), plain_(options_) {}

std::optional<std::size_t> PolicyBalancer::pick(const http::Endpoints& endpoints,
                                                const std::vector<http::EndpointState>& states,
                                                std::optional<std::size_t> avoid) {
  return pick_for({}, endpoints, states, avoid);
}

std::optional<std::size_t> PolicyBalancer::pick_for(std::string_view key, const http::Endpoints& endpoints,
                                                    const std::vector<http::EndpointState>& states,
                                                    std::optional<std::size_t> avoid) {
  if (endpoints.size() == 1) return 0;
  const Endpoint* first = endpoints.empty() ? nullptr : Endpoint::of(endpoints.front());
  if (first == nullptr || first->group().loads.size() != endpoints.size()) return plain_.pick(endpoints, states, avoid);
  const EndpointGroup& group = first->group();
  if (group.policy.algorithm != Algorithm::kConsistentHash) {
    key = {};
  } else if (key.empty()) {
    key = telemetry::current_baggage().find(group.policy.hash_key).value_or("");
  }
  PolicyPick picking(group, states, avoid, options_, key);
  for (std::size_t i = 1; i < group.pools.size(); ++i) {
    if (group.pools[i]->zone != zone_) continue;
    if (const Choice near = picking.from(*group.pools[i], Demand::kWarm)) return near;
    break;
  }
  // A call that may fail is better than no call, so the demands are relaxed one by one.
  for (const Demand demand :
       {Demand::kWarm, Demand::kHealthy, Demand::kReachable, Demand::kUntried, Demand::kNothing}) {
    if (const Choice chosen = picking.from(*group.pools.front(), demand)) return chosen;
  }
  return std::nullopt;
}

void PolicyBalancer::record(const http::Endpoint& endpoint, const http::EndpointOutcome& outcome) {
  plain_.record(endpoint, outcome);
  const Endpoint* tag = Endpoint::of(endpoint);
  if (tag == nullptr || tag->load() == nullptr) return;
  if (outcome.error != nullptr && outcome.error->code() == Code::kUnavailable) {
    tag->load()->avoid_until(options_.clock() + kBrokenConnectionPause);
  }
  if (tag->group().policy.algorithm != Algorithm::kLeastLatency) return;
  if (const std::optional<CallOutcome> judged = judge(outcome)) {
    // A 500 ejects no instance, but it is not a quick success either.
    tag->load()->observe(options_.clock(), outcome.latency, *judged == CallOutcome::kFailed || outcome.status >= 500);
  }
}

}  // namespace skerry::discovery
