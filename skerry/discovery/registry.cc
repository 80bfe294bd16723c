// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registry.h"

#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/discovery/internal/directory_state.h"
#include "skerry/discovery/internal/settings.h"

namespace skerry::discovery {

Task<RegistryListing> Registry::list(std::string service, std::string namespace_name) {
  co_await check_name("namespace", namespace_name);
  if (!service.empty()) co_await check_name("service", service);
  RegistryListing listing;
  DirectoryState state({});
  Event done;
  Result<> outcome;
  RegistryWatch watcher{.namespace_ = namespace_name, .only_requested = !service.empty()};
  if (!service.empty()) watcher.requested.set({service});
  watcher.on_warning = [&](const std::string& warning) { listing.warnings.push_back(warning); };
  watcher.on_update = [&](const RegistryUpdate& update) {
    for (std::string& warning : state.apply(update, steady_now()).warnings)
      listing.warnings.push_back(std::move(warning));
    if (update.is_complete) done.set();
  };
  watcher.on_connection = [&](const Result<>& connected) {
    if (connected || done.is_set()) return;
    outcome = connected;
    done.set();
  };
  co_await race(watch(std::move(watcher)), done.wait());
  co_await std::move(outcome);
  for (const std::string& name : service.empty() ? state.services() : std::vector{service}) {
    for (Instance& instance : state.instances(name)) listing.instances.push_back(std::move(instance));
    if (std::optional<BalancingPolicy> policy = state.policy(name)) listing.policies[name] = *std::move(policy);
  }
  co_return listing;
}

Task<> Registry::remove(InstanceName name) {
  co_await check_names(name);
  co_await remove_entry(name);
  co_await undrain(name);
  co_await set_weight(name, std::nullopt);
}

Task<> Registry::drain(InstanceName name, std::string reason) {
  co_await check_names(name);
  co_await store_setting(setting_key(Setting::kDrain, name), as_reason(reason));
}

Task<> Registry::undrain(InstanceName name) {
  co_await check_names(name);
  co_await store_setting(setting_key(Setting::kDrain, name), std::nullopt);
}

Task<> Registry::set_weight(InstanceName name, std::optional<std::uint32_t> weight) {
  co_await check_names(name);
  std::optional<std::string> text;
  if (weight) text = std::to_string(co_await parse_weight(std::to_string(*weight)));
  co_await store_setting(setting_key(Setting::kWeight, name), std::move(text));
}

Task<> Registry::set_policy(std::string service, std::optional<BalancingPolicy> policy, std::string namespace_name) {
  co_await check_name("service", service);
  co_await check_name("namespace", namespace_name);
  std::optional<std::string> text;
  if (policy) {
    co_await policy->validate();
    text = to_json(*policy);
  }
  co_await store_setting(setting_key(Setting::kBalancing, {namespace_name, service, ""}), std::move(text));
}

}  // namespace skerry::discovery
