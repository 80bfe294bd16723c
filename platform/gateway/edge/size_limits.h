// SPDX-License-Identifier: Apache-2.0
//
// A route's own limits on the size of a request. They lie within the listener's, which apply before routing.
#pragma once

#include <cstdint>

#include "platform/gateway/gateway_options.h"

namespace skerry::platform::gateway {

std::uint64_t max_body_bytes_of(const Route& route, const GatewayOptions& options);

}  // namespace skerry::platform::gateway
