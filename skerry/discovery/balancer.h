// SPDX-License-Identifier: Apache-2.0
//
// Load balancers for registered instances, for http::Client and everything built on it. RoundRobinBalancer follows a
// weighted schedule. PowerOfTwoBalancer draws two instances at random and picks the one with fewer calls in flight
// relative to its weight, which keeps work from piling up on slow instances. Both skip endpoints that are unreachable
// or were ejected after failed calls (skerry/discovery/outlier.h).
//
//   http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
//                        .balancer = std::make_shared<discovery::PowerOfTwoBalancer>()});
//
// Endpoints that do not come from the registry have weight 1 and are never ejected.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "skerry/base/clock.h"
#include "skerry/discovery/endpoints.h"
#include "skerry/http/resolver.h"

namespace skerry::discovery {

struct BalancerOptions {
  OutlierPolicy outliers{};
  /// The sources of time and of random numbers in [0, bound). Tests and simulations can replace them.
  std::function<std::chrono::steady_clock::time_point()> clock = [] { return steady_now(); };
  std::function<std::uint64_t(std::uint64_t bound)> random = {};
};

/// Classifies an outcome for outlier detection. Returns nullopt if the outcome reveals nothing about the endpoint, as
/// with a cancelled or invalid request.
std::optional<CallOutcome> judge(const http::EndpointOutcome& outcome);

/// The base class of balancers that eject outliers. Thread-safe.
class OutlierAwareBalancer : public http::Balancer {
 public:
  std::optional<std::size_t> pick(const http::Endpoints& endpoints, const std::vector<http::EndpointState>& states,
                                  std::optional<std::size_t> avoid) final;
  void record(const http::Endpoint& endpoint, const http::EndpointOutcome& outcome) final;

 protected:
  explicit OutlierAwareBalancer(BalancerOptions options);

  struct Candidates {
    const http::Endpoints& endpoints;
    const std::vector<http::EndpointState>& states;
    /// Indices into `endpoints`, or null if all weights are equal.
    const std::vector<std::uint32_t>* schedule;
    const std::function<bool(std::size_t)>& usable;

    std::size_t slots() const { return schedule != nullptr ? schedule->size() : endpoints.size(); }
    std::size_t at(std::size_t slot) const { return schedule != nullptr ? (*schedule)[slot] : slot; }
  };
  /// Returns the index of the chosen endpoint, or nullopt if none is usable. Requires at least one slot.
  virtual std::optional<std::size_t> choose(const Candidates& candidates) = 0;

  std::uint64_t random(std::uint64_t bound) const { return options_.random(bound); }

 private:
  BalancerOptions options_;
};

class RoundRobinBalancer final : public OutlierAwareBalancer {
 public:
  explicit RoundRobinBalancer(BalancerOptions options = {}) : OutlierAwareBalancer(std::move(options)) {}

 private:
  std::optional<std::size_t> choose(const Candidates& candidates) override;
  std::atomic<std::uint64_t> next_{0};
};

class PowerOfTwoBalancer final : public OutlierAwareBalancer {
 public:
  explicit PowerOfTwoBalancer(BalancerOptions options = {}) : OutlierAwareBalancer(std::move(options)) {}

 private:
  std::optional<std::size_t> choose(const Candidates& candidates) override;
  std::optional<std::size_t> draw(const Candidates& candidates, std::optional<std::size_t> except) const;
};

}  // namespace skerry::discovery
