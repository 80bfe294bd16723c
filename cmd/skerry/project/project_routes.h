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

/// Returns the project file's routes. A route without a path expands to the prefixes of the service's REST paths;
/// explicit paths take precedence.
std::vector<platform::gateway::Route> routes_of(const GatewayEntry& gateway, const RestPaths& told = {});

/// Until cancelled, updates the gateway's routes when a service with no configured path advertises different REST
/// paths. A service keeps its routes while it has no instances. All arguments must outlive the task.
Task<> follow_rest_paths(platform::gateway::Gateway* gateway, const GatewayEntry* entry,
                         discovery::Directory* directory);

/// Options for the gateway's client-facing server.
Result<http::ServerOptions> server_options_of(const GatewayEntry& gateway);

/// Everything that the file says about the gateway. The caller adds the resolver, the balancer and `upstream_tls`.
Result<platform::gateway::GatewayOptions> gateway_options_of(const GatewayEntry& gateway);

}  // namespace skerry::cmd
