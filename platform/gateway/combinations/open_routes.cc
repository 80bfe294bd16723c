// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/combinations/open_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/combinations/protections.h"
#include "platform/gateway/combinations/sample_router.h"
#include "platform/gateway/tcp/tcp_settings.h"
#include "platform/settings/objection.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

/// A protected path is also tried under this many host names of other routes to its target.
constexpr std::size_t kMaxSampledHosts = 32;

bool states(const Route& route, const Protection& protection) {
  return demand_of(route, protection).source == Demand::Source::kRoute;
}

/// For each route that is silent about the protection, the stricter route that would otherwise get its requests.
std::map<const Route*, const Route*> bypassed_routes(const std::vector<const Route*>& routes, const std::string& method,
                                                     const Protection& protection, const GatewayOptions& options) {
  std::vector<const Route*> stating;
  std::ranges::copy_if(routes, std::back_inserter(stating), [&](const Route* one) { return states(*one, protection); });
  if (stating.empty() || stating.size() == routes.size()) return {};
  const SampleRouter with_all(routes);
  const SampleRouter with_stating(stating);
  std::map<const Route*, const Route*> bypassed;
  const auto sample_on = [&](const Route& sampled, const std::string& host, const std::string& listener) {
    const Route* model = with_stating.find(sampled, method, host, listener);
    const Route* route = model != nullptr ? with_all.find(sampled, method, host, listener) : nullptr;
    // The site of another listener is no model for this one's.
    if (route != nullptr && !is_served_on(*model, listener) && !may_share_content(*route, *model) &&
        route->conditions() == model->conditions())
      return;
    if (route == nullptr || states(*route, protection) || !is_weaker(*route, *model, protection, options)) return;
    // Another site may have the same paths, and owes nothing to the route for unknown hosts.
    const bool is_other_site = route != &sampled || (model->conditions() == "/" && !host.empty());
    if (!is_other_site || target_of(*route) == target_of(*model)) bypassed.emplace(route, model);
  };
  const auto sample = [&](const Route& sampled, const std::string& host) {
    for (const std::string& listener : with_all.listeners_of(sampled)) sample_on(sampled, host, listener);
  };
  std::map<std::string, std::set<std::string>> hosts_by_target;
  for (const Route* route : routes) {
    if (states(*route, protection)) continue;
    std::set<std::string>& hosts = hosts_by_target[target_of(*route)];
    for (const std::string& host : SampleRouter::hosts_of(*route)) {
      sample(*route, host);
      if (hosts.size() < kMaxSampledHosts) hosts.insert(host);
    }
  }
  hosts_by_target.erase("");
  for (const Route* route : stating) {
    for (const std::string& host : hosts_by_target[target_of(*route)]) sample(*route, host);
  }
  return bypassed;
}

void check_narrower_routes(std::span<const SettingValue> written, const GatewayOptions& options) {
  std::vector<const Route*> sound;
  std::set<std::string> methods{"GET"};
  for (std::size_t i = 0; i < written.size(); ++i) {
    const Route& route = options.routes[i];
    // A route with a deferred value still says what holds below it.
    const bool is_known = std::ranges::all_of(std::array{"hosts", "methods", "path_regex"},
                                              [&](const char* key) { return route_value(written[i], key).is_sound(); });
    if (!is_known || !route.pattern().starts_with('/')) continue;
    sound.push_back(&route);
    if (!route.methods.empty())
      std::ranges::copy(SampleRouter::methods_of(route), std::inserter(methods, methods.end()));
  }
  const auto place = [&](const Route* route) {
    return written[static_cast<std::size_t>(route - options.routes.data())];
  };
  std::set<const Route*> reported;
  for (const std::string& method : methods) {
    std::vector<const Route*> routes = sound;
    std::erase_if(routes, [&](const Route* route) {
      return !route->methods.empty() && std::ranges::count(SampleRouter::methods_of(*route), method) == 0;
    });
    for (const Protection& protection : kProtections) {
      for (const auto& [route, model] : bypassed_routes(routes, method, protection, options)) {
        if (!route_value(place(route), protection.key).is_sound()) continue;
        if (!place(route).is_sound() || !place(model).is_sound() || !reported.insert(route).second) continue;
        object_to(place(route)[protection.key],
                  fmt::format("the route does not inherit this key from routes[{}], {}; repeat it, or write `{}`",
                              model - options.routes.data(), model->conditions(), protection.waiver));
      }
    }
  }
}

const Route* route_for_path(const SampleRouter& router, Route like, std::string path) {
  like.path = std::move(path);
  return router.find(like, SampleRouter::methods_of(like).front(), SampleRouter::hosts_of(like).front(),
                     *router.listeners_of(like).begin());
}

void check_redirect_loop(const SettingValue& written, const Route& route, const SampleRouter& router) {
  const SettingValue redirect = route_value(written, "redirect");
  const SettingValue to = (redirect.is_mapping() ? redirect["to"] : redirect).with(References::kVerbatim);
  if (!to.is_text() || !to.text().starts_with('/') || to.text().find_first_of("{*?#") != std::string::npos) return;
  // The next request may lack what these conditions ask for.
  const Route plain{.hosts = route.hosts, .settings = route.settings};
  if (route_for_path(router, plain, to.text()) == &route)
    object_to(redirect, "the target takes this route again; to tell /a from /a/, add `match_slash: true` to a path");
}

/// A page has further names: with or without a slash, an ending or the index's name, and as a compressed copy.
void check_other_names(const SettingValue& written, const Route& route, const SampleRouter& router,
                       const GatewayOptions& options) {
  const auto is_open = [&](const Route* other) {
    return other != nullptr && other != &route && std::ranges::any_of(kProtections, [&](const Protection& one) {
             return !states(*other, one) && is_weaker(*other, route, one, options);
           });
  };
  const std::string bare(trim_end(route.path, "/"));
  if (const Route* other =
          route.match_slash ? route_for_path(router, route, bare + (bare == route.path ? "/" : "")) : nullptr;
      is_open(other) && may_share_content(*other, route)) {
    object_to(written["match_slash"],
              fmt::format("with the other spelling, {} leads there without this route's protection; remove this key",
                          other->conditions()));
  }
  if (const Route* other = folder_of(route).empty() ? nullptr : route_for_path(router, route, bare + ".gz");
      is_open(other) && folder_of(*other) == folder_of(route)) {
    object_to(written["path"],
              fmt::format("{} can serve this file under other names, without this route's protection; protect a "
                          "whole path_prefix, or move the file to another root",
                          other->conditions()));
  }
}

void check_whole_paths(std::span<const SettingValue> written, const GatewayOptions& options) {
  std::optional<SampleRouter> router;
  for (std::size_t i = 0; i < written.size(); ++i) {
    const Route& route = options.routes[i];
    const bool is_special =
        route.match_slash || !folder_of(route).empty() || route_value(written[i], "redirect").is_set();
    if (!is_special || !route.path.starts_with('/') || !written[i].is_sound()) continue;
    if (!router) {
      std::vector<const Route*> routes;
      routes.reserve(options.routes.size());
      for (const Route& one : options.routes) routes.push_back(&one);
      router.emplace(std::move(routes));
    }
    check_redirect_loop(written[i], route, *router);
    if (!route.path.ends_with("**") && !route.path.ends_with("...}"))
      check_other_names(written[i], route, *router, options);
  }
}

void check_replaced_header_rules(const SettingValue& section, std::span<const SettingValue> routes) {
  if (!is_turned_on(member_of(member_of(section["defaults"], "request_headers"), "remove"))) return;
  for (const SettingValue& route : routes) {
    if (const SettingValue own = member_of(route, "request_headers"); own.is_mapping() && !own["remove"].is_written())
      object_to(own, "this also replaces the default's remove; repeat that list, or write `remove: []`");
  }
}

/// A file that was cut off may still be valid.
void check_routes_without_auth(const SettingValue& section, std::span<const SettingValue> routes) {
  const auto open = std::ranges::find_if(
      routes, [](const SettingValue& route) { return route.is_mapping() && !route_value(route, "auth").is_written(); });
  if (open == routes.end() || section["default_access"].is_written()) return;
  object_to((*open)["auth"],
            "the route is public without saying so; name a provider, write `auth: none`, or set default_access");
}

void check_tcp_routes(const SettingValue& list, const GatewayOptions& options) {
  const std::vector<TcpRouteSettings>& routes = options.settings.get<TcpKeys>().routes;
  if (routes.empty() || (!list.is_list() && !list.is_mapping())) return;
  std::set<std::string> behind_stages;
  for (const Route& route : options.routes) behind_stages.insert(target_of(route));
  behind_stages.erase("");
  const std::vector<SettingValue> written = entries_of(list);
  for (std::size_t i = 0; i < routes.size(); ++i) {
    const SettingValue allowed = member_of(written[i], "allow_addresses");
    if (allowed.is_written() ||
        (routes[i].service.empty() && !behind_stages.contains(target_of({.url = routes[i].url}))))
      continue;
    object_to(allowed,
              "a TCP route lets its clients reach the upstream's admin paths and set the headers that it trusts; list "
              "who may connect, with \"::/0\" for everybody");
  }
}

}  // namespace

void object_to_open_routes(const SettingValue& section, std::span<const SettingValue> routes,
                           const GatewayOptions& options) {
  if (section["default_access"].is_sound()) check_narrower_routes(routes, options);
  if (!options.settings.get<GatewayAuthKeys>().providers.empty()) check_routes_without_auth(section, routes);
  check_whole_paths(routes, options);
  check_replaced_header_rules(section, routes);
  check_tcp_routes(section["tcp_routes"], options);
}

}  // namespace skerry::platform::gateway
