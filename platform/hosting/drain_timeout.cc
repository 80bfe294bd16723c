// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/drain_timeout.h"

#include <algorithm>

#include "platform/gateway/forwarder_limits.h"

namespace skerry::platform {

std::chrono::milliseconds drain_timeout_for(const std::vector<gateway::RouteSummary>& routes) {
  constexpr std::chrono::seconds kTimeToRespond{1};
  std::chrono::milliseconds longest = gateway::kDefaultDeadline;
  for (const auto& route : routes) longest = std::max(longest, std::chrono::milliseconds(route.deadline_ms));
  return longest + kTimeToRespond;
}

}  // namespace skerry::platform
