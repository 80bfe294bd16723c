// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/routes.h"

#include <algorithm>

#include "skerry/grpc/wire/descriptors.h"

namespace skerry::grpc {
namespace {

void add_target(std::vector<RestRoute>& routes, RestTarget target) {
  const HttpRule& rule = target.binding.rule;
  const PathTemplate& path = target.binding.path;
  const auto differs_in_verb = [&](const RestRoute& route) {
    return route.method == rule.method && route.pattern == path.pattern() &&
           std::ranges::none_of(route.targets,
                                [&](const RestTarget& other) { return other.binding.path.verb() == path.verb(); });
  };
  const auto route = std::ranges::find_if(routes, differs_in_verb);
  if (route != routes.end()) {
    route->targets.push_back(std::move(target));
  } else {
    routes.push_back({.method = rule.method, .pattern = path.pattern(), .targets = {target}});
  }
}

}  // namespace

const RestTarget* RestRoute::find(std::string_view path) const {
  const RestTarget* found = nullptr;
  for (const RestTarget& target : targets) {
    const PathTemplate& candidate = target.binding.path;
    if (candidate.has_verb(path) && (found == nullptr || !candidate.verb().empty())) found = &target;
  }
  return found;
}

void add_rest_routes(std::vector<RestRoute>& routes, const Dispatcher::Entry& entry,
                     const google::protobuf::MethodDescriptor& method) {
  for (HttpRule& rule : http_rules(method)) {
    Result<PathTemplate> path = PathTemplate::parse(rule.path);
    if (path) {
      add_target(routes, {entry, {std::move(rule), *std::move(path)}});
    } else {
      routes.push_back({.method = rule.method, .pattern = "google.api.http: " + rule.path, .targets = {}});
    }
  }
}

std::vector<RestRoute> rest_routes(const Dispatcher& dispatcher) {
  std::vector<RestRoute> routes;
  for (const Dispatcher::Entry& entry : dispatcher.methods()) {
    const google::protobuf::MethodDescriptor* method = descriptor_of(entry.definition->method);
    if (method != nullptr) add_rest_routes(routes, entry, *method);
  }
  return routes;
}

}  // namespace skerry::grpc
