// SPDX-License-Identifier: Apache-2.0
//
// Compares whom two routes admit: a route with a wider one, or with its own previous version.
#pragma once

#include <optional>
#include <string_view>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/route.h"

namespace skerry::platform::gateway {

struct Protection {
  std::string_view key;
  /// What a route writes to do without it.
  std::string_view waiver;
};

/// A protection of `model` about which `route` says nothing.
std::optional<Protection> dropped_protection(const Route& model, const Route& route, DefaultAccess access);

}  // namespace skerry::platform::gateway
