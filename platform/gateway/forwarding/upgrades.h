// SPDX-License-Identifier: Apache-2.0
//
// Lets a route pass on requests to switch to other protocols than WebSocket (RFC 9110 section 7.8).
#pragma once

#include <string_view>

namespace skerry::platform::gateway {

/// Whether every protocol in the Upgrade header `chosen` is also in `offer`.
bool is_among_upgrades(std::string_view chosen, std::string_view offer);

}  // namespace skerry::platform::gateway
