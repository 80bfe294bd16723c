// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/route_table.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "platform/gateway/routing/path.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// CONNECT opens a tunnel, and TRACE echoes headers that the client must not see (RFC 9110 section 9.3).
bool is_never_routed(std::string_view method) { return method == "CONNECT" || method == "TRACE"; }

bool allows(const Route& route, std::string_view method) {
  if (route.methods.empty()) return true;
  return std::ranges::any_of(route.methods, [&](const std::string& allowed) {
    return allowed == method || (method == "HEAD" && allowed == "GET");
  });
}

bool overlap(const Route& a, const Route& b) {
  if (a.methods.empty() || b.methods.empty()) return true;
  return std::ranges::any_of(
      a.methods, [&](const std::string& method) { return std::ranges::find(b.methods, method) != b.methods.end(); });
}

/// Refuses the pattern syntax of other proxies and frameworks, which would only ever match literally.
Result<> check_literal(std::string_view prefix) {
  struct Syntax {
    std::string_view name;
    std::size_t at;
  };
  const std::size_t last = prefix.size() - 1;
  const std::size_t none = std::string_view::npos;
  const Syntax found[] = {
      {"a regular expression", std::min({prefix.find_first_of("^|\\"), prefix.find("/("), prefix.find(".+"),
                                         prefix.find(".*"), prefix.ends_with('$') ? last : none})},
      {"a wildcard", prefix.find('*')},
      {"a path variable or pattern", std::min(prefix.find_first_of("{}<>[]"), prefix.find("/:"))},
      {"a query or fragment", prefix.find_first_of("?#")},
      {"a space or separator", std::min({prefix.find_first_of(" \"`"), prefix.find(",/"),
                                         prefix.ends_with(';') || prefix.ends_with(',') ? last : none})}};
  const Syntax first = std::ranges::min(found, {}, &Syntax::at);
  if (first.at == none) return {};
  return fail(Error::invalid_argument(
      "the prefix has {}, but is compared literally and already covers every path below it; write \"{}\", or "
      "percent-encode a character that is meant literally",
      first.name, prefix.substr(0, std::max<std::size_t>(first.at, 1))));
}

Result<> normalize_method(std::string& method) {
  for (char& c : method) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  if (method == "*" || method == "ANY" || method == "ALL") {
    return fail(Error::invalid_argument("{} is not a method; leave methods out to allow all", method));
  }
  if (method.empty() || method.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") != std::string::npos) {
    return fail(Error::invalid_argument("\"{}\" is not a method; write a list such as [GET, POST]", method));
  }
  if (is_never_routed(method))
    return fail(Error::invalid_argument("CONNECT and TRACE cannot be forwarded; remove them from methods"));
  return {};
}

/// The messages do not quote the URL: it may hold a password.
Result<> normalize_url(std::string& url) {
  const Result<http::Uri> uri = http::Uri::parse(url);
  if (!uri) {
    return fail(Error::invalid_argument(
        "url: expected one http://host:port or https://host:port without credentials, also for WebSockets and gRPC"));
  }
  if (uri->target() != "/") {
    return fail(Error::invalid_argument("url: remove the path and query; the request's path is forwarded unchanged"));
  }
  url = uri->scheme + "://" + uri->authority();
  return {};
}

/// Changes the prefix only on success.
Result<> normalize(Route& route) {
  const auto refuse = [](std::string_view why) { return fail(Error::invalid_argument("{}", why)); };
  if (!route.url.empty()) {
    if (!route.service.empty()) return refuse("set either a service or a url, not both");
    if (Result<> url = normalize_url(route.url); !url) return url;
  } else if (!http::is_valid_authority(route.service)) {
    return refuse("the service name is missing or invalid");
  }
  if (route.deadline && route.deadline->count() <= 0) return refuse("the deadline must be positive");
  for (std::string& method : route.methods) {
    if (Result<> valid = normalize_method(method); !valid) return valid;
  }
  if (Result<> literal = check_literal(route.path_prefix); !literal) return literal;
  Result<std::string> prefix = canonical_path(route.path_prefix);
  if (!prefix) return fail(std::move(prefix));
  if (is_internal_path(*prefix))
    return refuse("this is an admin path, which the gateway never forwards; remove the route");
  if (prefix->size() > 1 && prefix->ends_with('/')) prefix->pop_back();
  route.path_prefix = *std::move(prefix);
  return {};
}

/// The number of segments in the routes' prefix; -1 for no routes.
std::ptrdiff_t depth_of(const std::vector<Route>* routes) {
  if (routes == nullptr) return -1;
  const std::string& prefix = routes->front().path_prefix;
  return prefix == "/" ? 0 : std::ranges::count(prefix, '/');
}

}  // namespace

Result<RouteTable> RouteTable::make(std::vector<Route> routes) {
  if (routes.size() > kMaxRoutes) {
    return fail(Error::invalid_argument("{} routes exceed the limit of {}", routes.size(), kMaxRoutes));
  }
  RouteTable table;
  for (Route& route : routes) {
    const bool optional = route.optional;
    if (Result<> added = table.add(std::move(route)); !added && !optional) return fail(std::move(added));
  }
  return table;
}

Result<> RouteTable::add(Route route) {
  if (Result<> valid = normalize(route); !valid) {
    return fail(std::move(valid).error().annotate("route " + route.path_prefix));
  }
  std::string key = route.path_prefix == "/" ? "" : routing_key(route.path_prefix);
  longest_prefix_bytes_ = std::max(longest_prefix_bytes_, key.size());
  std::vector<Route>& same = by_prefix_[std::move(key)];
  if (std::ranges::any_of(same, [&](const Route& other) { return overlap(route, other); })) {
    return fail(Error::invalid_argument(
        "route {}: another route has the same prefix and method; give each its own methods, or remove one",
        route.path_prefix));
  }
  same.push_back(std::move(route));
  ++size_;
  return {};
}

std::vector<const Route*> RouteTable::services() const {
  std::map<std::string_view, const Route*> by_name;
  for (const auto& [prefix, routes] : by_prefix_) {
    for (const Route& route : routes) {
      if (route.url.empty()) by_name.emplace(route.service, &route);
    }
  }
  std::vector<const Route*> services;
  for (const auto& [name, route] : by_name) services.push_back(route);
  return services;
}

const std::vector<Route>* RouteTable::routes_for(std::string_view key) const {
  for (key = key.substr(0, longest_prefix_bytes_ + 1);; key = key.substr(0, key.rfind('/'))) {
    if (const auto found = by_prefix_.find(key); found != by_prefix_.end()) return &found->second;
    if (key.empty()) return nullptr;
  }
}

RouteTable::Match RouteTable::find(std::string_view method, std::string_view path) const {
  const std::string key = routing_key(path);
  const std::vector<Route>* routes = is_internal_path(key) ? nullptr : routes_for(key);
  return routes != nullptr ? match_method(*routes, method) : Match();
}

Result<RouteTable::Match> RouteTable::match_request(std::string_view method, std::string_view path) const {
  const Result<std::vector<std::string>> readings = other_readings(path);
  if (!readings) return fail(readings.error());
  Match match = find(method, path);
  if (match.outcome == Outcome::kNotFound) return match;
  for (const std::string& reading : *readings) {
    if (is_internal_path(reading) || depth_of(routes_for(reading)) > depth_of(routes_for(routing_key(path)))) {
      return fail(Error::invalid_argument(
          "the path is ambiguous: its route depends on how a server reads %2F, %5C, //, ; or a control character"));
    }
  }
  return match;
}

RouteTable::Match RouteTable::match_method(const std::vector<Route>& routes, std::string_view method) {
  if (!is_never_routed(method)) {
    // An explicit method match takes precedence over HEAD implied by GET.
    for (const Route& route : routes) {
      if (std::ranges::find(route.methods, method) != route.methods.end()) return {Outcome::kFound, &route};
    }
    for (const Route& route : routes) {
      if (allows(route, method)) return {Outcome::kFound, &route};
    }
  }
  std::set<std::string> allow;
  for (const Route& route : routes) {
    allow.insert(route.methods.begin(), route.methods.end());
    if (route.methods.empty()) allow.insert({"DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT"});
  }
  if (allow.contains("GET")) allow.insert("HEAD");
  return {.outcome = Outcome::kMethodNotAllowed, .allow = {allow.begin(), allow.end()}};
}

}  // namespace skerry::platform::gateway
