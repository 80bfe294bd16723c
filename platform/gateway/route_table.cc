// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/route_table.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "platform/gateway/combinations/protections.h"
#include "platform/gateway/routing/event_path.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/routing/route_tree.h"
#include "platform/gateway/routing/upstream.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// The limit of DNS. It bounds the search for a wildcard host.
constexpr std::size_t kMaxHostNameBytes = 255;

Result<> normalize_method(std::string& method) {
  method = upper_case(method);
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

Result<> normalize_header_names(std::string_view key, std::map<std::string, std::string>& conditions) {
  for (auto& [written, value] : std::exchange(conditions, {})) {
    std::string name = lower_case(written);
    if (name == "host") return fail(Error::invalid_argument("{}: use hosts to match the host", key));
    if (!http::is_valid_field_name(name))
      return fail(Error::invalid_argument("{}: \"{}\" is not a header name", key, written));
    conditions.emplace(std::move(name), std::move(value));
  }
  return {};
}

Result<> normalize_conditions(Route& route) {
  for (std::string& method : route.methods) {
    if (Result<> valid = normalize_method(method); !valid) return valid;
  }
  for (const std::string_view host : route.hosts) {
    if (!is_host_pattern(host)) {
      return fail(Error::invalid_argument(
          "hosts: expected names without scheme and port, such as shop.example or *.shop.example"));
    }
  }
  if (Result<> valid = normalize_header_names("match_headers", route.match_headers); !valid) return valid;
  return normalize_header_names("match_headers_regex", route.match_headers_regex);
}

Result<PathPattern> normalize_route(Route& route) {
  // A feature may respond in place of an upstream, which the chain checks.
  if (!route.upstream().empty() || route.settings.empty()) {
    if (Result<> valid = normalize_upstream(route); !valid) return fail(std::move(valid));
  }
  if (route.deadline && route.deadline->count() <= 0)
    return fail(Error::invalid_argument("the deadline must be positive"));
  if (Result<> valid = normalize_conditions(route); !valid) return fail(std::move(valid));
  Result<PathPattern> pattern = PathPattern::of(route);
  if (!pattern) return pattern;
  std::string& text = route.path.empty() ? route.path_prefix : route.path;
  text = *canonical_path(text);
  if (text.size() > 1 && text.ends_with('/') && !route.match_slash) text.pop_back();
  route.id = route.name.empty() ? route.conditions() : route.name;
  if (route.name.empty()) route.name = text;
  return pattern;
}

RouteTable::Match match_of(const RouteTree::Lookup& lookup) {
  using enum RouteTable::Outcome;
  if (lookup.found == nullptr) {
    return {.outcome = lookup.allow.empty() ? kNotFound : kMethodNotAllowed,
            .allow = {lookup.allow.begin(), lookup.allow.end()}};
  }
  RouteTable::Match match{.outcome = kFound, .route = lookup.found->route};
  const auto capture = [&](const std::string& name, std::string_view value) {
    if (!name.empty()) match.parameters.emplace_back(name, http::percent_decode(value).value_or(""));
  };
  if (const std::shared_ptr<const PathRegex>& regex = lookup.found->pattern.regex) {
    for (const auto& [name, value] : regex->groups(lookup.key)) capture(name, value);
  }
  if (match.route->path.empty()) return match;
  std::string_view rest = lookup.key;
  for (const PathPattern::Segment& segment : lookup.found->pattern.segments) {
    const std::string_view value = take_segment(rest);
    if (segment.is_variable) capture(segment.text, value);
  }
  capture(lookup.found->pattern.rest_name, rest.substr(rest.empty() ? 0 : 1));
  return match;
}

void tell_apart_by_listeners(std::vector<Route>& routes) {
  std::map<std::string, int> uses;
  for (const Route& route : routes) ++uses[route.id];
  for (Route& route : routes) {
    const auto& names = route.settings.get<RouteListenerKeys>().names;
    if (names && uses[route.id] > 1) route.id += fmt::format(" on {}", fmt::join(*names, ","));
  }
}

/// Whether another reading of a path leaves the route `found`.
bool leaves_route(const RouteTree::Entry& found, const RouteTree::Lookup& reading) {
  if (found.route->hides(reading.key)) return true;
  if (!reading.ambiguity.empty() || !reading.allow.empty()) return true;
  const auto has_stages = [](const Route* passed) { return !passed->settings.empty(); };
  if (reading.found == nullptr && std::ranges::any_of(reading.in_other_case, has_stages)) return true;
  if (!found.route->pattern().contains(';')) return reading.found != &found;
  // No reading keeps the route's own semicolon.
  return reading.found != nullptr && reading.found->pattern.segments.size() > found.pattern.segments.size();
}

}  // namespace

bool is_host_pattern(std::string_view host) {
  const std::string_view name = host.substr(host.starts_with("*.") ? 2 : 0);
  return http::is_valid_authority(name) && !name.contains('*') && !name.starts_with('.') && host_name(name) == name;
}

struct RouteTable::Index {
  Result<> add(Route& route) {
    const bool is_named = !route.name.empty() && !route.optional;
    Result<PathPattern> pattern = normalize_route(route);
    if (!pattern) return fail(std::move(pattern));
    if (is_named && !names.insert(route.name).second)
      return fail(Error::invalid_argument("another route has the name {}", route.name));
    expressions += (pattern->regex ? 1 : 0) + route.match_headers_regex.size() + route.match_query_regex.size();
    if (expressions > kMaxRouteExpressions)
      return fail(
          Error::invalid_argument("the routes have more than {} regular expressions and verbs", kMaxRouteExpressions));
    has_patterns = has_patterns || !route.path.empty() || pattern->regex;
    Result<RouteTree::Entry> entry = RouteTree::Entry::of(route, *std::move(pattern));
    if (!entry) return fail(std::move(entry));
    if (route.hosts.empty()) return any_host.add(*std::move(entry));
    bool is_used = false;
    Result<> added;
    for (const std::string& host : route.hosts) {
      added = by_host[host.substr(host.starts_with('*') ? 1 : 0)].add(*entry);
      if (!added && !route.optional) return added;
      is_used = is_used || added.has_value();
    }
    return is_used ? Result<>() : added;
  }

  RouteTree::Lookup find(std::string_view method, std::string_view key, const http::RequestHead& request,
                         std::string_view listener) const {
    RouteTree::Lookup lookup = find_by_host(method, key, request, {});
    if (lookup.deciding != nullptr && !lookup.deciding->listeners->has(listener)) {
      RouteTree::Lookup served = find_by_host(method, key, request, listener);
      if (served.deciding != nullptr && may_take_over(served)) lookup = std::move(served);
    }
    // Many servers ignore case, so /ADMIN must not get past the stages of /admin by way of a shorter prefix.
    const auto differs = [&](const Route* passed) { return !have_same_access(*passed, *lookup.found->route); };
    if (lookup.found != nullptr && std::ranges::any_of(lookup.in_other_case, differs))
      lookup.ambiguity = "whether a server ignores the case of the path";
    if (lookup.found != nullptr && is_event_path(key) && !is_event_path(lookup.found->route->pattern())) {
      lookup.found = nullptr;
    }
    if (lookup.found == nullptr ? is_internal_path(key) : lookup.found->route->hides(key)) {
      lookup.found = nullptr;
      lookup.allow.clear();
    }
    return lookup;
  }

  /// A wider route must not open what a narrower one keeps to other listeners.
  static bool may_take_over(const RouteTree::Lookup& served) {
    return std::ranges::all_of(served.closed, [&](const auto& passed) {
      const auto& [node, closed] = passed;
      if (node == served.node && served.deciding->overlaps(*closed)) return true;
      const Route& wider = *served.deciding->route;
      return !may_share_content(wider, *closed->route) && !may_be_aliases(wider, *closed->route);
    });
  }

  RouteTree::Lookup find_by_host(std::string_view method, std::string_view key, const http::RequestHead& request,
                                 std::string_view listener) const {
    RouteTree::Lookup lookup{.method = method, .key = key, .request = &request, .listener = listener};
    std::string_view host = by_host.empty() ? "" : host_name(request.authority);
    host.remove_prefix(host.size() - std::min(host.size(), kMaxHostNameBytes));
    for (; !host.empty(); host.remove_prefix(std::min(host.find('.', 1), host.size()))) {
      const auto tree = by_host.find(host);
      if (tree != by_host.end() && tree->second.find(lookup)) return lookup;
    }
    any_host.find(lookup);
    return lookup;
  }

  /// Never reallocated: the trees point into it.
  std::vector<Route> routes;
  std::set<std::string> names;
  /// The key of "*.shop.example" is ".shop.example".
  std::unordered_map<std::string, RouteTree, IgnoringCase, IgnoringCase> by_host;
  RouteTree any_host;
  std::size_t expressions = 0;
  bool has_patterns = false;
};

RouteTable::RouteTable() : index_(std::make_shared<Index>()) {}

Result<RouteTable> RouteTable::make(std::vector<Route> routes) {
  if (routes.size() > kMaxRoutes) {
    return fail(Error::invalid_argument("{} routes exceed the limit of {}", routes.size(), kMaxRoutes));
  }
  RouteTable table;
  Index& index = *table.index_;
  index.routes.reserve(routes.size());
  for (Route& given : routes) {
    if (given.pattern().empty() && !given.service.empty() && given.url.empty()) continue;
    Route& route = index.routes.emplace_back(std::move(given));
    Result<> added = index.add(route);
    if (added) continue;
    if (!route.optional) return fail(std::move(added).error().annotate("route " + route.pattern()));
    index.routes.pop_back();
  }
  tell_apart_by_listeners(index.routes);
  return table;
}

std::span<const Route> RouteTable::routes() const { return index_->routes; }

std::vector<const Route*> RouteTable::services() const {
  std::map<std::string_view, const Route*> by_name;
  for (const Route& route : routes()) {
    if (!route.service.empty()) by_name.emplace(route.service, &route);
  }
  std::vector<const Route*> services;
  for (const auto& [name, route] : by_name) services.push_back(route);
  return services;
}

RouteTable::Match RouteTable::find(std::string_view method, std::string_view path, const http::RequestHead& request,
                                   std::string_view listener) const {
  return match_of(index_->find(method, routing_key(path), request, listener));
}

Result<RouteTable::Match> RouteTable::match_request(std::string_view method, std::string_view path,
                                                    const http::RequestHead& request, std::string_view listener) const {
  const Result<std::vector<std::string>> readings = other_readings(path);
  if (!readings) return fail(readings.error());
  const std::string decoded = path.contains('%') ? routing_key(path) : std::string();
  const RouteTree::Lookup lookup = index_->find(method, decoded.empty() ? path : decoded, request, listener);
  if (lookup.found == nullptr) return match_of(lookup);
  if (!lookup.ambiguity.empty()) {
    return fail(Error::invalid_argument("the request is ambiguous: its route depends on {}", lookup.ambiguity));
  }
  for (const std::string& reading : *readings) {
    if (leaves_route(*lookup.found, index_->find(method, reading, request, listener)) ||
        (index_->has_patterns && has_partial_readings(lookup.key))) {
      return fail(Error::invalid_argument(
          "the path is ambiguous: its route depends on how a server reads %2F, %5C, //, ; or a control character"));
    }
  }
  return match_of(lookup);
}

}  // namespace skerry::platform::gateway
