// SPDX-License-Identifier: Apache-2.0
//
// Finds the routes that admit more clients than the rest of the section suggests, and do not say so.
#pragma once

#include <span>

#include "platform/gateway/gateway_options.h"
#include "platform/settings/setting_value.h"

namespace skerry::platform::gateway {

/// `options` has been read from the section, and its routes from `routes`.
void object_to_open_routes(const SettingValue& section, std::span<const SettingValue> routes,
                           const GatewayOptions& options);

}  // namespace skerry::platform::gateway
