// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/combinations/sample_router.h"

#include <fmt/format.h>

#include "platform/gateway/routing/path_pattern.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

/// No text can be derived from an expression, so a header stands for each condition.
std::map<std::string, std::string> conditions_as_headers(const Route& route) {
  std::map<std::string, std::string> headers;
  const auto add = [&](const std::string& text) { headers[std::to_string(std::hash<std::string>()(text))] = "met"; };
  if (!route.path_regex.empty()) add(route.path_regex);
  for (const auto* all :
       {&route.match_headers, &route.match_query, &route.match_headers_regex, &route.match_query_regex}) {
    for (const auto& [name, value] : *all) add(fmt::format("{}={}", lower_case(name), value));
  }
  return headers;
}

/// One prefix stands for all paths that a service advertises.
std::string sampled_prefix(const Route& route) {
  return route.pattern().empty() ? "/~" + route.service : route.path_prefix;
}

std::string sample_path(const Route& route) {
  if (route.path.empty()) return fmt::format("{}/~/~/~", trim_end(sampled_prefix(route), "/"));
  std::string path;
  for (std::string_view rest = route.path; !rest.empty();) {
    const std::string_view segment = take_segment(rest);
    const std::size_t variable_end = segment.find_last_of("}*");
    path.append(variable_end == std::string_view::npos ? "/" : "/~").append(segment.substr(variable_end + 1));
    if (segment == "**" || segment.ends_with("...}")) path += "/~/~";
  }
  return path;
}

}  // namespace

SampleRouter::SampleRouter(std::vector<const Route*> routes) : routes_(std::move(routes)) {
  std::vector<Route> outlines;
  outlines.reserve(routes_.size());
  for (const Route* route : routes_) {
    outlines.push_back({.path_prefix = sampled_prefix(*route),
                        .methods = route->methods,
                        .service = "any",
                        .optional = true,
                        .path = route->path,
                        .hosts = route->hosts,
                        .match_headers = conditions_as_headers(*route),
                        .name = std::to_string(outlines.size()),
                        .admin_paths = route->admin_paths,
                        .match_slash = route->match_slash,
                        .health_paths = route->health_paths});
    const auto& listeners = route->settings.get<RouteListenerKeys>();
    if (!listeners.names) continue;
    outlines.back().settings.set(listeners);
    listeners_.insert(listeners.names->begin(), listeners.names->end());
  }
  // Optional routes fail only by their number, for which the gateway refuses the whole configuration.
  table_ = RouteTable::make(std::move(outlines)).value_or(RouteTable());
}

const Route* SampleRouter::find(const Route& sampled, const std::string& method, const std::string& host,
                                std::string_view listener) const {
  http::RequestHead request;
  request.authority = host.starts_with('*') ? "~" + host.substr(1) : host;
  for (const auto& [name, value] : conditions_as_headers(sampled)) request.headers.add_validated(name, value);
  const Route* found = table_.find(method, sample_path(sampled), request, listener).route;
  return found != nullptr ? routes_[std::stoul(found->name)] : nullptr;
}

std::vector<std::string> SampleRouter::methods_of(const Route& route) {
  if (route.methods.empty()) return {"GET", "POST", "PUT", "PATCH", "DELETE"};
  std::vector<std::string> methods = route.methods;
  for (std::string& method : methods) method = upper_case(method);
  return methods;
}

std::set<std::string> SampleRouter::listeners_of(const Route& route) const {
  const auto& names = route.settings.get<RouteListenerKeys>().names;
  return names ? std::set(names->begin(), names->end()) : listeners_;
}

std::vector<std::string> SampleRouter::hosts_of(const Route& route) {
  return route.hosts.empty() ? std::vector<std::string>(1) : route.hosts;
}

}  // namespace skerry::platform::gateway
