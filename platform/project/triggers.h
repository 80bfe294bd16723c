// SPDX-License-Identifier: Apache-2.0
//
// Reads the `triggers` of a project file and the subscriptions of a sidecar, which have the same keys.
//
//   triggers:
//     - {name: greet, topic: users, filter: {type: user.created}, service: greeter, path: /, reply: greetings}
#pragma once

#include <boost/json/fwd.hpp>

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

inline constexpr std::size_t kMaxTriggers = 200;

/// `list` has every scalar as a string, and may be null. Relative paths start at `folder`. Fails with INVALID_ARGUMENT
/// that names the key. Blocks while it reads descriptor sets.
Result<std::vector<events::internal::Trigger>> read_triggers(const boost::json::value& list,
                                                             const std::filesystem::path& folder);

/// Like read_triggers, for entries without `name`, `service` and `url`. The caller sets the host and the port.
Result<std::vector<events::internal::Trigger>> read_subscriptions(const boost::json::value& list,
                                                                  const std::filesystem::path& folder,
                                                                  const std::string& group);

}  // namespace skerry::platform
