// SPDX-License-Identifier: Apache-2.0
//
// The options of the HTTP client that holds an upstream's connections. The gateway names the instance for each
// request, so the client neither resolves nor balances.
#pragma once

#include <chrono>

#include "platform/gateway/load_balancing/upstream.h"

namespace skerry::platform::gateway {

/// The gateway tries to reconnect to an unreachable instance at least this often.
inline constexpr std::chrono::seconds kMaxReconnectDelay{1};

http::ClientOptions upstream_client_options(const UpstreamOptions& upstream);

}  // namespace skerry::platform::gateway
