// SPDX-License-Identifier: Apache-2.0
//
// The routes of the Logs page, which the collector answers. The search box finds the lines of a trace even if its spans
// were not sampled.
#pragma once

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

class LogRoutes : public ApiGroup {
 public:
  explicit LogRoutes(const GroupContext& context) : query_(context.query) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the log store"; }
  Task<std::vector<SearchHit>> search(std::string text) override;

 private:
  QueryProxy& query_;
};

}  // namespace skerry::platform::dashboard
