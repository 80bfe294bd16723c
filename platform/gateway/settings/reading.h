// SPDX-License-Identifier: Apache-2.0
//
// SettingsReading is the state that all values of one document share while it is read.
#pragma once

#include <optional>

#include "platform/gateway/settings.h"

namespace skerry::platform::gateway {

struct SettingsReading {
  const SettingsSource* source = nullptr;
  /// The mapping `gateway.defaults`, or null.
  const boost::json::object* defaults = nullptr;
  std::optional<Error> error = std::nullopt;
};

}  // namespace skerry::platform::gateway
