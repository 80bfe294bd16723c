// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/advertised_routes.h"

#include <ranges>

#include "skerry/discovery/rest_paths.h"
#include "skerry/http/router.h"

namespace skerry::platform::gateway {
namespace {

/// Maps "GET /api/users/{user_id}" to a route with the prefix "/api/users".
Route rest_route_of(Route route, std::string_view rest_path) {
  const std::string_view method = rest_path.substr(0, rest_path.find(' '));
  const std::string_view pattern = rest_path.substr(std::min(method.size() + 1, rest_path.size()));
  if (method != http::kAnyMethod) route.methods = {std::string(method)};
  route.path_prefix = pattern.substr(0, pattern.find('{'));
  route.optional = true;
  return route;
}

}  // namespace

std::set<std::string> rest_paths_of(const discovery::Endpoints& endpoints) {
  std::set<std::string> paths;
  for (const auto& endpoint : endpoints.all()) {
    const auto& metadata = endpoint->instance().metadata;
    const auto told = metadata.find(std::string(kRestPathsKey));
    if (told == metadata.end()) continue;
    for (const auto path : std::views::split(told->second, kRestPathsSeparator))
      paths.emplace(path.begin(), path.end());
  }
  return paths;
}

std::vector<Route> with_advertised_routes(const std::vector<Route>& routes, const RestPaths& told) {
  std::vector<Route> all = routes;
  for (const Route& route : routes) {
    const auto paths = told.find(route.service);
    if (!route.pattern().empty() || paths == told.end()) continue;
    for (const std::string& path : paths->second) all.push_back(rest_route_of(route, path));
  }
  return all;
}

}  // namespace skerry::platform::gateway
