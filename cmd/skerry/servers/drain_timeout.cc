// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/servers/drain_timeout.h"

#include <algorithm>

#include "platform/gateway/forwarder_limits.h"

namespace skerry::cmd {

std::chrono::milliseconds drain_timeout_for(const std::vector<platform::gateway::RouteSummary>& routes) {
  constexpr std::chrono::seconds kTimeToRespond{1};
  std::chrono::milliseconds longest = platform::gateway::kDefaultDeadline;
  for (const auto& route : routes) longest = std::max(longest, std::chrono::milliseconds(route.deadline_ms));
  return longest + kTimeToRespond;
}

}  // namespace skerry::cmd
