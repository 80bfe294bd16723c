// SPDX-License-Identifier: Apache-2.0
//
// GET /api/alerts and /api/objectives, and the routes under /api/silences.
#pragma once

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

class AlertRoutes : public ApiGroup {
 public:
  explicit AlertRoutes(const GroupContext& context) : query_(context.query) {}

  void add_routes(http::Routes& routes) override;

 private:
  QueryProxy& query_;
};

}  // namespace skerry::platform::dashboard
