// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/group_context.h"
#include "platform/dashboard/api/trace_routes.h"

namespace skerry::platform::dashboard {

ApiGroups built_in_groups(const GroupContext& context) {
  ApiGroups groups;
  groups.push_back(std::make_shared<TraceRoutes>(context));
  return groups;
}

}  // namespace skerry::platform::dashboard
