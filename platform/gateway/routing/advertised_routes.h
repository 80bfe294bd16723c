// SPDX-License-Identifier: Apache-2.0
//
// A route without a path stands for the REST paths that its service advertises in the registry.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "platform/gateway/route.h"
#include "skerry/discovery/endpoints.h"

namespace skerry::platform::gateway {

/// The REST paths of services by their names, each as in "GET /api/users/{user_id}" (skerry/discovery/rest_paths.h).
using RestPaths = std::map<std::string, std::set<std::string>>;

std::set<std::string> rest_paths_of(const discovery::Endpoints& endpoints);

/// Appends a route for the prefix of each advertised path. Routes with explicit paths take precedence.
std::vector<Route> with_advertised_routes(const std::vector<Route>& routes, const RestPaths& told);

}  // namespace skerry::platform::gateway
