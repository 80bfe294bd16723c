// SPDX-License-Identifier: Apache-2.0
//
// What the built-in API groups share. Everything in it outlives the groups, which may keep a copy.
#pragma once

#include <memory>
#include <vector>

#include "platform/dashboard/api/query_proxy.h"
#include "platform/dashboard/api_group.h"
#include "platform/dashboard/dashboard_options.h"
#include "skerry/http/client.h"

namespace skerry::platform::dashboard {

struct GroupContext {
  const DashboardOptions& options;
  /// For the admin listeners of the gateway and of instances.
  http::Client& client;
  QueryProxy& query;
};

using ApiGroups = std::vector<std::shared_ptr<ApiGroup>>;

/// Creates the groups in platform/dashboard's subfolders. Does not connect to anything.
ApiGroups built_in_groups(const GroupContext& context);

}  // namespace skerry::platform::dashboard
