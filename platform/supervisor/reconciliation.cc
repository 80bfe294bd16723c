// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/reconciliation.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <tuple>
#include <utility>

namespace skerry::platform {
namespace {

bool any_active(const std::vector<InstanceFacts>& instances, bool InstanceFacts::* fact) {
  return std::ranges::any_of(instances, [fact](const InstanceFacts& one) { return !one.is_retiring && one.*fact; });
}

void decide_to_retire(InstanceFacts& instance, Reconciliation& decided) {
  instance.is_retiring = true;
  instance.is_serving = false;
  decided.retire.push_back(instance.number);
}

void retire_excess(std::vector<InstanceFacts>& instances, std::size_t kept, Reconciliation& decided) {
  std::vector<InstanceFacts*> active;
  for (InstanceFacts& instance : instances) {
    if (!instance.is_retiring) active.push_back(&instance);
  }
  // Those that do not serve go first, then the outdated ones, and then those with the highest numbers.
  std::ranges::sort(
      active, {}, [](const InstanceFacts* one) { return std::tuple(!one->is_serving, one->is_outdated, one->number); });
  for (std::size_t i = kept; i < active.size(); ++i) decide_to_retire(*active[i], decided);
}

// Instances that are stopping count towards `limit`: they may hold a port or a lock that their successor needs.
std::vector<std::uint32_t> start_missing(std::vector<InstanceFacts>& instances, std::size_t wanted, std::size_t limit,
                                         std::set<std::uint32_t>& taken) {
  std::vector<std::uint32_t> started;
  auto active = static_cast<std::size_t>(std::ranges::count(instances, false, &InstanceFacts::is_retiring));
  for (std::uint32_t number = 1; active < wanted && instances.size() < limit; ++active) {
    while (!taken.insert(number).second) ++number;
    instances.push_back({.number = number});
    started.push_back(number);
  }
  return started;
}

void replace_outdated(std::vector<InstanceFacts>& instances, Reconciliation& decided) {
  const auto is_in_transition = [](const InstanceFacts& one) {
    return one.is_retiring || (!one.is_outdated && !one.was_ready);
  };
  if (std::ranges::any_of(instances, is_in_transition)) return;
  const auto outdated = std::ranges::find_if(instances, &InstanceFacts::is_outdated);
  if (outdated == instances.end()) return;
  decide_to_retire(*outdated, decided);
  decided.repeats = true;
}

}  // namespace

Reconciliation reconcile_instances(const ServiceGoal& goal, std::vector<InstanceFacts> instances) {
  const std::uint32_t desired = goal.desired();
  Reconciliation decided;
  decided.lists_activator = !goal.is_off && (desired == 0 || !any_active(instances, &InstanceFacts::is_serving));

  std::set<std::uint32_t> taken;
  std::vector<InstanceFacts> candidates;
  for (const InstanceFacts& instance : instances) {
    taken.insert(instance.number);
    if (instance.is_candidate) candidates.push_back(instance);
  }
  std::erase_if(instances, [](const InstanceFacts& one) { return one.is_candidate; });

  const bool may_retire = goal.is_off || !goal.is_frozen;
  const bool has_outdated = any_active(instances, &InstanceFacts::is_outdated);
  const std::uint32_t surge = goal.starts_first && has_outdated && desired > 0 ? 1 : 0;
  if (may_retire) retire_excess(instances, desired == 0 && !goal.can_sleep() ? 1 : desired + surge, decided);
  if (!goal.is_held)
    decided.start = start_missing(instances, desired + surge, std::max(desired, goal.max_instances) + surge, taken);
  if (may_retire && desired > 0) replace_outdated(instances, decided);
  const std::uint32_t on_trial = goal.is_off ? 0 : goal.candidates;
  retire_excess(candidates, on_trial, decided);
  decided.start_candidates = start_missing(candidates, on_trial, on_trial, taken);

  const bool is_serving =
      any_active(instances, &InstanceFacts::is_serving) || any_active(candidates, &InstanceFacts::is_serving);
  const bool is_replaced = is_serving && !any_active(instances, &InstanceFacts::is_outdated);
  const bool has_failed = any_active(instances, &InstanceFacts::has_failed_to_start);
  decided.is_restarting = goal.is_restarting && !is_replaced && !has_failed && desired > 0;
  decided.holds_requests = decided.is_restarting && !is_serving;
  return decided;
}

}  // namespace skerry::platform
