// SPDX-License-Identifier: Apache-2.0
//
// An endpoint that fails at once has no requests in flight, so a balancer that prefers idle endpoints would send it
// most of the traffic. These rules deny it that advantage, whatever the balancer. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "skerry/http/resolver.h"

namespace skerry::http::internal {

/// 429 is how many servers shed load.
constexpr bool is_failing_status(int status) { return status >= 500 || status == 429; }

/// An endpoint counts as failing from a failure or such a status until its next other response, but no longer than
/// this, so that it cannot be passed over for good.
inline constexpr std::chrono::seconds kFailingPeriod{1};

/// Makes each endpoint for which is_failing(index) holds look as busy as the busiest reachable one.
template <class IsFailing>
void level_failing_endpoints(std::vector<EndpointState>& states, const IsFailing& is_failing) {
  std::uint32_t busiest = 0;
  for (const EndpointState& state : states) {
    if (!state.backing_off) busiest = std::max(busiest, state.in_flight);
  }
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (states[i].in_flight < busiest && is_failing(i)) states[i].in_flight = busiest;
  }
}

}  // namespace skerry::http::internal
