// SPDX-License-Identifier: Apache-2.0
#include "platform/release/traffic_shift.h"

#include <algorithm>
#include <cmath>

#include "skerry/async/timeout.h"

namespace skerry::platform::release {
namespace {

constexpr std::chrono::seconds kRegistryTimeout{10};

Task<> write_weight(discovery::Registry* registry, std::string service, std::string id, std::uint32_t weight) {
  discovery::InstanceName name{std::string(discovery::kDefaultNamespace), std::move(service), std::move(id)};
  return with_timeout(kRegistryTimeout,
                      registry->set_weight(std::move(name), weight == 0 ? std::nullopt : std::optional(weight)));
}

std::optional<discovery::BalancingPolicy> policy_in(const discovery::RegistryListing& listing,
                                                    const std::string& service) {
  const auto found = listing.policies.find(service);
  return found == listing.policies.end() ? std::nullopt : std::optional(found->second);
}

discovery::BalancingPolicy weighted(const std::optional<discovery::BalancingPolicy>& policy) {
  discovery::BalancingPolicy changed = policy.value_or(discovery::BalancingPolicy());
  if (changed.algorithm != discovery::Algorithm::kConsistentHash) changed.algorithm = discovery::Algorithm::kWeighted;
  return changed;
}

}  // namespace

std::pair<std::uint32_t, std::uint32_t> weights_for(std::uint32_t percent, std::size_t old_instances,
                                                    std::size_t new_instances) {
  const double of_old = (100.0 - percent) / static_cast<double>(std::max<std::size_t>(old_instances, 1));
  const double of_new = percent / static_cast<double>(std::max<std::size_t>(new_instances, 1));
  const auto scaled = [largest = std::max(of_old, of_new)](double share) {
    return std::max(static_cast<std::uint32_t>(std::lround(share / largest * discovery::kMaxWeight)), 1U);
  };
  return {scaled(of_old), scaled(of_new)};
}

TrafficShift::TrafficShift(std::shared_ptr<discovery::Registry> registry, std::string service, std::uint32_t own_weight,
                           Save save)
    : registry_(std::move(registry)), service_(std::move(service)), own_weight_(own_weight), save_(std::move(save)) {}

Task<> TrafficShift::begin() {
  const discovery::RegistryListing listing = co_await with_timeout(kRegistryTimeout, registry_->list(service_));
  for (const discovery::Instance& instance : listing.instances) {
    if (instance.weight == 0) written_[instance.id] = 0;
    if (instance.weight != 0 && instance.weight != own_weight_) overrides_[instance.id] = instance.weight;
  }
  record_.policy = policy_in(listing, service_);
  if (record_.policy == weighted(record_.policy)) co_return;
  record_.has_changed_policy = true;
  co_await save_(record_);
  co_await with_timeout(kRegistryTimeout, registry_->set_policy(service_, weighted(record_.policy)));
}

Task<> TrafficShift::set(std::uint32_t percent, std::map<std::string, bool> is_new) {
  const auto is_off = [this](const auto& one) { return written_.contains(one.first) && written_[one.first] == 0; };
  // An instance that was only not ready has its weight again by now.
  if (std::ranges::any_of(is_new, is_off)) {
    const discovery::RegistryListing listing = co_await with_timeout(kRegistryTimeout, registry_->list(service_));
    for (const discovery::Instance& instance : listing.instances) {
      if (instance.weight == 0 || !is_off(std::pair(instance.id, false))) continue;
      written_.erase(instance.id);
      if (instance.weight != own_weight_) overrides_[instance.id] = instance.weight;
    }
  }
  std::erase_if(is_new, is_off);
  const auto news = static_cast<std::size_t>(std::ranges::count_if(is_new, [](const auto& one) { return one.second; }));
  const std::pair<std::uint32_t, std::uint32_t> weights = weights_for(percent, is_new.size() - news, news);
  const std::size_t recorded = record_.weights.size();
  for (const auto& [id, unused] : is_new) record_.weights.try_emplace(id, overrides_[id]);
  if (record_.weights.size() > recorded) co_await save_(record_);
  for (const auto& [id, runs_new] : is_new) {
    const std::uint32_t weight = runs_new ? weights.second : weights.first;
    if (written_.contains(id) && written_[id] == weight) continue;
    co_await write_weight(registry_.get(), service_, id, weight);
    written_[id] = weight;
  }
}

Task<> undo_shift(std::shared_ptr<discovery::Registry> registry, std::string service, ShiftRecord record) {
  for (const auto& [id, weight] : record.weights) co_await write_weight(registry.get(), service, id, weight);
  if (!record.has_changed_policy) co_return;
  const discovery::RegistryListing listing = co_await with_timeout(kRegistryTimeout, registry->list(service));
  // An operator may have chosen another one meanwhile.
  if (policy_in(listing, service) != weighted(record.policy)) co_return;
  co_await with_timeout(kRegistryTimeout, registry->set_policy(service, record.policy));
}

}  // namespace skerry::platform::release
