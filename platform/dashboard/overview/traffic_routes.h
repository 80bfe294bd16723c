// SPDX-License-Identifier: Apache-2.0
//
// GET /api/map and GET /api/traffic: the service map, and requests, errors and latency over time.
#pragma once

#include <chrono>

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

/// The map reads every series of the service graph, so it shows only this much of a longer range.
inline constexpr std::chrono::hours kMaxMapPeriod{1};

class TrafficRoutes : public ApiGroup {
 public:
  explicit TrafficRoutes(const GroupContext& context) : query_(context.query) {}

  void add_routes(http::Routes& routes) override;

 private:
  QueryProxy& query_;
};

}  // namespace skerry::platform::dashboard
