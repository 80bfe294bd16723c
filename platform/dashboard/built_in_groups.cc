// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/group_context.h"
#include "platform/dashboard/api/trace_routes.h"
#include "platform/dashboard/explore/catalog_routes.h"
#include "platform/dashboard/explore/log_routes.h"
#include "platform/dashboard/explore/request_routes.h"
#include "platform/dashboard/profiles/profile_routes.h"

namespace skerry::platform::dashboard {

ApiGroups built_in_groups(const GroupContext& context) {
  ApiGroups groups;
  groups.push_back(std::make_shared<TraceRoutes>(context));
  groups.push_back(std::make_shared<RequestRoutes>(context));
  groups.push_back(std::make_shared<LogRoutes>(context));
  groups.push_back(std::make_shared<CatalogRoutes>(context));
  groups.push_back(std::make_shared<ProfileRoutes>(context));
  return groups;
}

}  // namespace skerry::platform::dashboard
