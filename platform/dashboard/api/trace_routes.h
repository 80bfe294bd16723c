// SPDX-License-Identifier: Apache-2.0
//
// The routes that the dashboard forwards to the query port unchanged: Jaeger's query API, event lineage and PromQL.
#pragma once

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

class TraceRoutes : public ApiGroup {
 public:
  explicit TraceRoutes(const GroupContext& context) : query_(context.query) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the trace store"; }

 private:
  QueryProxy& query_;
};

}  // namespace skerry::platform::dashboard
