// SPDX-License-Identifier: Apache-2.0
//
// Checks the guarantees of docs/reference/supervision.md while instances crash, and the service is restarted, scaled
// and stopped.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "platform/supervisor/reconciliation.h"
#include "skerry/sim/seeds.h"

namespace skerry::platform {
namespace {

class SimulatedService {
 public:
  explicit SimulatedService(std::uint64_t seed) : random_(seed) {
    goal_ = {.planned = 1 + below(3), .max_instances = below(2) * 4, .starts_first = below(2) == 0, .is_held = true};
    goal_.awaits_activator = is_autoscaled();
  }

  /// Several things may happen before the supervisor gets its turn.
  void step() {
    do {
      if (below(4) == 0) disturb();
      advance();
    } while (below(3) == 0);
    reconcile();
  }

  void expect_recovery() {
    is_broken_ = goal_.is_held = false;
    for (int i = 0; i < 300; ++i) {
      advance();
      reconcile();
    }
    EXPECT_EQ(instances_.size(), goal_.desired());
    EXPECT_EQ(active(&InstanceFacts::is_serving), goal_.desired());
    EXPECT_EQ(active(&InstanceFacts::is_outdated), 0U);
    EXPECT_FALSE(goal_.is_restarting);
    EXPECT_EQ(decided_.lists_activator, !goal_.is_off && instances_.empty());
  }

 private:
  std::uint32_t below(std::size_t end) { return static_cast<std::uint32_t>(random_() % end); }
  bool is_autoscaled() const { return goal_.max_instances > 0; }
  std::size_t active(bool InstanceFacts::* fact) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(instances_, [fact](const auto& one) { return !one.is_retiring && one.*fact; }));
  }

  void disturb() {
    const std::uint32_t kind = below(6);
    if (kind == 0) restart();
    if (kind == 1 && !instances_.empty()) instances_[below(instances_.size())].is_serving = false;
    if (kind == 2 && is_autoscaled()) goal_.planned = below(goal_.max_instances + 1);
    if (kind == 3) goal_.pinned = below(3) == 0 ? std::optional(1 + below(5)) : std::nullopt;
    if (kind == 4) goal_.is_off = below(5) == 0;
    if (kind == 5) goal_.is_held = false;
  }

  void restart() {
    is_broken_ = below(4) == 0;
    if (active(&InstanceFacts::is_serving) > 0) goal_.is_restarting = true;
    for (InstanceFacts& instance : instances_) {
      instance.is_outdated = true;
      instance.is_retiring = !instance.is_serving;
    }
  }

  void advance() {
    if (decided_.lists_activator && below(4) == 0) goal_.awaits_activator = false;
    if (instances_.empty()) return;
    const auto instance = instances_.begin() + below(instances_.size());
    if (instance->is_retiring) {
      instances_.erase(instance);
      return;
    }
    instance->has_failed_to_start = is_broken_ && !instance->was_ready;
    instance->is_serving = instance->was_ready = !instance->has_failed_to_start;
  }

  void reconcile() {
    do {
      decided_ = reconcile_instances(goal_, instances_);
      for (const std::uint32_t number : decided_.retire) retire(number);
      for (const std::uint32_t number : decided_.start) start(number);
      const bool has_gap = goal_.is_restarting && goal_.desired() > 0 && active(&InstanceFacts::is_serving) == 0;
      EXPECT_EQ(decided_.holds_requests, has_gap && active(&InstanceFacts::has_failed_to_start) == 0);
      goal_.is_restarting = decided_.is_restarting;
      if (!decided_.lists_activator) goal_.awaits_activator = is_autoscaled();
    } while (decided_.repeats && !::testing::Test::HasFailure());
  }

  void retire(std::uint32_t number) {
    const auto instance = std::ranges::find(instances_, number, &InstanceFacts::number);
    ASSERT_TRUE(instance != instances_.end() && !instance->is_retiring);
    instance->is_retiring = true;
    if (!instance->is_serving) return;
    instance->is_serving = false;
    if (instance->is_outdated && goal_.desired() > 0) {
      EXPECT_GE(active(&InstanceFacts::was_ready) + (goal_.starts_first ? 0 : 1), goal_.desired())
          << "a restart did not wait for a new instance";
      return;
    }
    const std::size_t left = active(&InstanceFacts::is_serving);
    EXPECT_GE(left, goal_.desired()) << "scaling in stopped an instance that is needed";
    EXPECT_TRUE(left > 0 || goal_.is_off || !goal_.awaits_activator) << "callers find nothing that wakes the service";
  }

  void start(std::uint32_t number) {
    EXPECT_FALSE(goal_.is_held || goal_.desired() == 0);
    EXPECT_EQ(std::ranges::count(instances_, number, &InstanceFacts::number), 0);
    instances_.insert(std::ranges::lower_bound(instances_, number, {}, &InstanceFacts::number),
                      InstanceFacts{.number = number});
    EXPECT_LE(instances_.size(), std::max(goal_.desired(), goal_.max_instances) + (goal_.starts_first ? 1 : 0))
        << "too many processes run side by side";
  }

  std::mt19937_64 random_;
  ServiceGoal goal_;
  std::vector<InstanceFacts> instances_;
  Reconciliation decided_;
  /// The current version of the program does not start.
  bool is_broken_ = false;
};

TEST(ReconciliationSimulation, keeps_its_guarantees_and_reaches_the_desired_instances) {
  sim::for_each_seed(500, [](std::uint64_t seed) {
    SimulatedService service(seed);
    for (int i = 0; i < 400 && !HasFailure(); ++i) service.step();
    if (!HasFailure()) service.expect_recovery();
  });
}

}  // namespace
}  // namespace skerry::platform
