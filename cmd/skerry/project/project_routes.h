// SPDX-License-Identifier: Apache-2.0
//
// Converts the `gateway` section of a project file to the gateway's routes and options.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cmd/skerry/project/project_file.h"

#include "platform/gateway/gateway.h"
#include "skerry/discovery/directory.h"

namespace skerry::cmd {

/// The REST paths of services by their names, each as in "GET /api/users/{user_id}" (skerry/discovery/rest_paths.h).
using RestPaths = std::map<std::string, std::set<std::string, std::less<>>, std::less<>>;

/// The routes of the file. One without a path stands for those that the service's REST paths begin with; what the file
/// says of a path comes before that.
std::vector<platform::gateway::Route> routes_of(const GatewayEntry& gateway, const RestPaths& told = {});

/// Gives the gateway new routes when the instances of a service without a path in the file tell of other REST paths,
/// until cancelled. A service keeps its routes while it has no instance. All of them must outlive the task.
Task<> follow_rest_paths(platform::gateway::Gateway* gateway, const GatewayEntry* entry,
                         discovery::Directory* directory);

/// The side of the gateway that clients see.
Result<http::ServerOptions> server_options_of(const GatewayEntry& gateway);

/// Everything that the file says about the gateway. The caller adds the resolver, the balancer and `upstream_tls`.
Result<platform::gateway::GatewayOptions> gateway_options_of(const GatewayEntry& gateway);

}  // namespace skerry::cmd
