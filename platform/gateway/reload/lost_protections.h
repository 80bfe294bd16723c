// SPDX-License-Identifier: Apache-2.0
//
// A file that was cut off may still be valid. This finds what a new version opens without saying so.
#pragma once

#include <set>
#include <string>

#include "platform/gateway/gateway_options.h"

namespace skerry::platform::gateway {

/// Each text names a loss and what to do about it. Neither version includes advertised routes.
std::set<std::string> lost_protections(const GatewayOptions& before, const GatewayOptions& after);

}  // namespace skerry::platform::gateway
