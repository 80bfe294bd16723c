// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/explain/mismatch.h"

#include <fmt/ranges.h>

#include <utility>

#include "platform/gateway/route_table.h"
#include "platform/gateway/routing/event_path.h"
#include "platform/gateway/routing/path.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

bool probe_matches(Route probe, std::string_view method, std::string_view path, const http::RequestHead& request) {
  probe.service = "probe";
  if (probe.pattern().empty()) probe.path_prefix = "/";
  const Result<RouteTable> table = RouteTable::make({std::move(probe)});
  return table && table->find(method, path, request).route != nullptr;
}

std::string path_mismatch(const Route& route, std::string_view path) {
  Route probe{.path_prefix = route.path_prefix,
              .path = route.path,
              .admin_paths = route.admin_paths,
              .match_slash = route.match_slash,
              .health_paths = route.health_paths};
  const bool has_prefix = probe_matches(probe, "GET", path, {});
  probe.path_regex = route.path_regex;
  if (has_prefix) return probe_matches(probe, "GET", path, {}) ? "" : "the path does not match path_regex";
  probe.admin_paths = true;
  if (probe_matches(probe, "GET", path, {})) return "this is an admin path, which needs admin_paths: true";
  if (is_event_path(routing_key(path))) return "only a route that names the path of events takes it";
  return route.path.empty() ? "the path is not below " + route.path_prefix : "the path is not " + route.path;
}

}  // namespace

Mismatch mismatch_of(const Route& route, const http::RequestHead& request) {
  if (std::string reason = path_mismatch(route, request.path()); !reason.empty()) return {true, std::move(reason)};
  std::vector<std::string> reasons;
  if (!probe_matches({.hosts = route.hosts}, "GET", "/", request))
    reasons.push_back(fmt::format("the host is not {}", fmt::join(route.hosts, " or ")));
  std::string_view method = request.method;
  if (method == "OPTIONS") method = request.headers.get("access-control-request-method").value_or(method);
  if (!probe_matches({.methods = route.methods}, method, "/", request)) {
    reasons.push_back(route.methods.empty() ? fmt::format("{} is never forwarded", method)
                                            : fmt::format("the method is not {}", fmt::join(route.methods, " or ")));
  }
  const Result<http::Query> query = http::Query::parse(request.query());
  for (const auto member :
       {&Route::match_headers, &Route::match_headers_regex, &Route::match_query, &Route::match_query_regex}) {
    const bool is_header = member == &Route::match_headers || member == &Route::match_headers_regex;
    for (const auto& [name, wanted] : route.*member) {
      Route probe;
      (probe.*member)[name] = wanted;
      if (probe_matches(std::move(probe), "GET", "/", request)) continue;
      const bool is_sent = is_header ? request.headers.contains(name) : query && query->get(name);
      reasons.push_back(fmt::format("the {} {} {}", is_header ? "header" : "query parameter", name,
                                    is_sent ? "has another value" : "is missing"));
    }
  }
  return {.reason = fmt::format("{}", fmt::join(reasons, "; "))};
}

}  // namespace skerry::platform::gateway
