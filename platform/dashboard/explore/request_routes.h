// SPDX-License-Identifier: Apache-2.0
//
// The routes of the list of traces, which the collector answers. The search box finds traces by their own id and by the
// id of an order, a saga, an event or a task.
#pragma once

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

class RequestRoutes : public ApiGroup {
 public:
  explicit RequestRoutes(const GroupContext& context) : query_(context.query) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the trace store"; }
  Task<std::vector<SearchHit>> search(std::string text) override;

 private:
  QueryProxy& query_;
};

}  // namespace skerry::platform::dashboard
