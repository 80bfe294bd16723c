// SPDX-License-Identifier: Apache-2.0
//
// A command that writes to the registry directly leaves a note there, from which the dashboard's timeline learns of the
// change. The note therefore reaches the dashboard of that registry, even one that is not running.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/json.h"
#include "skerry/etcd/client.h"

namespace skerry::platform::dashboard {

inline constexpr std::string_view kRegistryChangePrefix = "/skerry/changes/";
inline constexpr std::int64_t kMaxRegistryChanges = 1000;

struct RegistryChange {
  /// "config", "routes" or "scaling".
  std::string kind;
  std::string what;
  /// Empty if it concerns the whole system.
  std::string service = {};
  std::string actor = {};
  /// Milliseconds since the Unix epoch.
  std::int64_t time_ms = 0;
};
BOOST_DESCRIBE_STRUCT(RegistryChange, (), (kind, what, service, actor, time_ms))

/// Stores the change with the present time, and removes the oldest ones beyond kMaxRegistryChanges.
Task<> record_registry_change(std::shared_ptr<skerry::etcd::Client> registry, RegistryChange change);

/// Newest first. Skips what is not a change.
Task<std::vector<RegistryChange>> registry_changes_between(std::shared_ptr<skerry::etcd::Client> registry,
                                                           std::chrono::sys_seconds from, std::chrono::sys_seconds to);

}  // namespace skerry::platform::dashboard
