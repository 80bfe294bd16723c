// SPDX-License-Identifier: Apache-2.0
//
// How long a gateway that stops waits for its requests.
#pragma once

#include <chrono>
#include <vector>

#include "platform/gateway/route_summary.h"

namespace skerry::platform {

/// Long enough for a request that has just arrived to reach its deadline, and for the response to be sent.
std::chrono::milliseconds drain_timeout_for(const std::vector<gateway::RouteSummary>& routes);

}  // namespace skerry::platform
