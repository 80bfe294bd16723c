// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/registry_changes.h"

#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/ids.h"

namespace skerry::platform::dashboard {
namespace {

using skerry::etcd::KeyRange;

std::string change_key_at(std::chrono::sys_time<std::chrono::milliseconds> time) {
  return fmt::format("{}{:016}/", kRegistryChangePrefix, time.time_since_epoch().count());
}

}  // namespace

Task<> record_registry_change(std::shared_ptr<skerry::etcd::Client> registry, RegistryChange change) {
  const auto now = std::chrono::floor<std::chrono::milliseconds>(system_now());
  change.time_ms = now.time_since_epoch().count();
  co_await registry->put(change_key_at(now) + random_id(), to_json(change));
  const std::string prefix(kRegistryChangePrefix);
  const skerry::etcd::RangeResult kept = co_await registry->range(
      KeyRange::prefix(prefix),
      {.limit = kMaxRegistryChanges, .sort_order = skerry::etcd::SortOrder::kDescend, .keys_only = true});
  if (kept.more) co_await registry->remove(KeyRange::interval(prefix, kept.key_values.back().key));
}

Task<std::vector<RegistryChange>> registry_changes_between(std::shared_ptr<skerry::etcd::Client> registry,
                                                           std::chrono::sys_seconds from, std::chrono::sys_seconds to) {
  const skerry::etcd::RangeResult found =
      co_await registry->range(KeyRange::interval(change_key_at(from), change_key_at(to + std::chrono::seconds(1))),
                               {.limit = kMaxRegistryChanges, .sort_order = skerry::etcd::SortOrder::kDescend});
  std::vector<RegistryChange> changes;
  for (const skerry::etcd::KeyValue& entry : found.key_values) {
    Result<RegistryChange> change = parse_json<RegistryChange>(entry.value);
    if (change && (change->kind == "config" || change->kind == "routes" || change->kind == "scaling")) {
      changes.push_back(*std::move(change));
    }
  }
  co_return changes;
}

}  // namespace skerry::platform::dashboard
