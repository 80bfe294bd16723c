// SPDX-License-Identifier: Apache-2.0
//
// GET /api/metrics and GET /api/chart: which metrics there are, and any of them over time.
#pragma once

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

class ChartRoutes : public ApiGroup {
 public:
  explicit ChartRoutes(const GroupContext& context) : query_(context.query) {}

  void add_routes(http::Routes& routes) override;

 private:
  QueryProxy& query_;
};

}  // namespace skerry::platform::dashboard
