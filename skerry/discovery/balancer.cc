// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/balancer.h"

#include <algorithm>

#include "skerry/base/ids.h"
#include "skerry/http/internal/power_of_two.h"
#include "skerry/resilience/circuit_breaker.h"

namespace skerry::discovery {
namespace {

// Random draws before falling back to a scan. With half of the instances ejected, one pick in a thousand scans.
constexpr int kMaxDraws = 10;

// The schedule of the snapshot that the endpoints came from, or null if they no longer match it.
const std::vector<std::uint32_t>* schedule_of(const http::Endpoints& endpoints) {
  const Endpoint* first = Endpoint::of(endpoints.front());
  if (first == nullptr || first->group().outliers.size() != endpoints.size()) return nullptr;
  return &first->group().schedule;
}

std::uint32_t weight_of(const http::Endpoint& endpoint) {
  const Endpoint* tag = Endpoint::of(endpoint);
  return tag != nullptr ? tag->instance().weight : 1;
}

}  // namespace

std::optional<CallOutcome> judge(const http::EndpointOutcome& outcome) {
  if (outcome.error == nullptr) {
    // Proxies and overloaded servers send these statuses. Any other status is the service's own response.
    const bool failed = outcome.status == 502 || outcome.status == 503 || outcome.status == 504;
    return failed ? CallOutcome::kFailed : CallOutcome::kSucceeded;
  }
  if (blames_target(*outcome.error)) return CallOutcome::kFailed;
  return std::nullopt;
}

OutlierAwareBalancer::OutlierAwareBalancer(BalancerOptions options) : options_(std::move(options)) {
  if (!options_.random) options_.random = [](std::uint64_t bound) { return random_below(bound); };
}

std::optional<std::size_t> OutlierAwareBalancer::pick(const http::Endpoints& endpoints,
                                                      const std::vector<http::EndpointState>& states,
                                                      std::optional<std::size_t> avoid) {
  if (endpoints.empty()) return std::nullopt;
  const auto now = options_.clock();
  const auto healthy = [&](std::size_t index) {
    const Endpoint* tag = Endpoint::of(endpoints[index]);
    return tag == nullptr || !tag->outlier().ejected(now);
  };
  const auto reachable = [&](std::size_t index) { return !states[index].backing_off && index != avoid; };
  // A call that may fail is better than no call, so the requirements are relaxed one by one.
  const std::function<bool(std::size_t)> demands[] = {
      [&](std::size_t index) { return reachable(index) && healthy(index); },
      reachable,
      [&](std::size_t index) { return index != avoid; },
      [](std::size_t) { return true; },
  };
  for (const auto& usable : demands) {
    const std::optional<std::size_t> chosen = choose({endpoints, states, schedule_of(endpoints), usable});
    if (chosen) return chosen;
  }
  return std::nullopt;
}

void OutlierAwareBalancer::record(const http::Endpoint& endpoint, const http::EndpointOutcome& outcome) {
  const Endpoint* tag = Endpoint::of(endpoint);
  const std::optional<CallOutcome> judged = judge(outcome);
  if (tag == nullptr || !judged) return;
  const auto now = options_.clock();
  bool may_eject = true;
  if (*judged == CallOutcome::kFailed) {
    const auto& group = tag->group().outliers;
    const auto ejected = std::count_if(group.begin(), group.end(), [&](const auto& one) { return one->ejected(now); });
    may_eject =
        static_cast<double>(ejected + 1) <= options_.outliers.max_ejected_share * static_cast<double>(group.size());
  }
  tag->outlier().record(now, *judged, options_.outliers, may_eject);
}

std::optional<std::size_t> RoundRobinBalancer::choose(const Candidates& candidates) {
  const std::size_t slots = candidates.slots();
  for (std::size_t tries = 0; tries < slots; ++tries) {
    const std::size_t index = candidates.at(next_.fetch_add(1, std::memory_order_relaxed) % slots);
    if (candidates.usable(index)) return index;
  }
  // Other threads also advance the counter, so the loop above may have missed some slots.
  return http::internal::first_usable(candidates.endpoints.size(), 0, candidates.usable);
}

std::optional<std::size_t> PowerOfTwoBalancer::draw(const Candidates& candidates,
                                                    std::optional<std::size_t> except) const {
  const auto usable = [&](std::size_t index) { return index != except && candidates.usable(index); };
  for (int i = 0; i < kMaxDraws; ++i) {
    const std::size_t index = candidates.at(random(candidates.slots()));
    if (usable(index)) return index;
  }
  const std::size_t count = candidates.endpoints.size();
  return http::internal::first_usable(count, random(count), usable);
}

std::optional<std::size_t> PowerOfTwoBalancer::choose(const Candidates& candidates) {
  // (in_flight + 1) / weight compared without a division.
  const auto load = [&](std::size_t index, std::size_t other) {
    return (std::uint64_t{candidates.states[index].in_flight} + 1) * weight_of(candidates.endpoints[other]);
  };
  return http::internal::pick_power_of_two([&](std::optional<std::size_t> except) { return draw(candidates, except); },
                                           [&](std::size_t a, std::size_t b) { return load(a, b) < load(b, a); });
}

}  // namespace skerry::discovery
