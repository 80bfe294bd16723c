// SPDX-License-Identifier: Apache-2.0
//
// Reads the `triggers` of a project file and the subscriptions of a sidecar, which have the same keys.
//
//   triggers:
//     - {name: greet, topic: users, filter: {type: user.created}, service: greeter, path: /, reply: greetings}
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_value.h"
#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

class Fields;

inline constexpr std::size_t kMaxTriggers = 200;

/// These declare a key whose value is for the functions below.
SettingValue declare_triggers(Fields& fields, std::string_view key, std::string_view text);
SettingValue declare_subscriptions(Fields& fields, std::string_view key, std::string_view text);

/// Blocks while it reads descriptor sets.
std::vector<events::internal::Trigger> read_triggers(const SettingValue& list);

/// The part of a written URL before its path (`/`) or its query (`?`). The URL may have references.
std::string written_url_before(std::string_view url, char separator);

/// Reads only `service`, `path` and `url`. A path or a host whose variables are not set here is empty.
std::vector<events::internal::Trigger> read_trigger_targets(const SettingValue& list);

/// The paths that a gateway must close to clients: SupervisedServices::delivery_paths.
std::multimap<std::string, std::string> delivery_paths_of(const std::vector<events::internal::Trigger>& triggers);

/// Like read_triggers, for entries without `name`, `service` and `url`. The caller sets the host and the port.
std::vector<events::internal::Trigger> read_subscriptions(const SettingValue& list, const std::string& group);

}  // namespace skerry::platform
