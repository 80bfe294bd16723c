// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/combinations/open_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "platform/gateway/auth/protections.h"
#include "platform/gateway/stage/objection.h"
#include "platform/gateway/tcp/tcp_settings.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// The protected routes that take everything below a prefix.
class ProtectedPrefixes {
 public:
  void add(const Route& route) {
    const bool has_conditions = !route.path_regex.empty() || !route.match_headers.empty() ||
                                !route.match_query.empty() || !route.match_headers_regex.empty() ||
                                !route.match_query_regex.empty();
    if (route.path_prefix.empty() || has_conditions || !dropped_protection(route, Route(), DefaultAccess::kAllow))
      return;
    for (const std::string& host : hosts_of(route))
      routes_.emplace(Key(host, trim_end(route.path_prefix, "/")), &route);
  }

  /// Those from which `route` takes requests.
  std::vector<const Route*> above(const Route& route) const {
    std::vector<const Route*> found;
    if (routes_.empty() || !route.pattern().starts_with('/')) return found;
    for (std::string host : hosts_of(route)) {
      for (;; host.erase(0, host.find('.', 1))) {
        collect(host, route, found);
        if (host.empty()) break;
      }
    }
    return found;
  }

 private:
  /// The host, which is ".a.example" for a wildcard and empty for all, and the prefix without a final slash.
  using Key = std::pair<std::string, std::string_view>;

  static std::vector<std::string> hosts_of(const Route& route) {
    std::vector<std::string> hosts(route.hosts.empty() ? 1 : 0);
    for (const std::string& host : route.hosts) hosts.push_back(lower_case(host.substr(host.starts_with('*') ? 1 : 0)));
    return hosts;
  }

  static bool yields_a_method(const Route& wider, const Route& route) {
    if (wider.methods.empty()) return true;
    if (route.methods.empty()) return route.path_prefix != wider.path_prefix || route.hosts != wider.hosts;
    const auto is_same = [](std::string_view a, std::string_view b) { return equals_ignoring_case(a, b); };
    return std::ranges::find_first_of(route.methods, wider.methods, is_same) != route.methods.end();
  }

  void collect(const std::string& host, const Route& route, std::vector<const Route*>& found) const {
    for (std::string_view path = trim_end(route.pattern(), "/");; path = path.substr(0, path.rfind('/'))) {
      for (auto [at, end] = routes_.equal_range(Key(host, path)); at != end; ++at) {
        if (yields_a_method(*at->second, route)) found.push_back(at->second);
      }
      if (path.empty()) return;
    }
  }

  std::multimap<Key, const Route*> routes_;
};

void check_narrower_routes(std::span<const SettingValue> written, const GatewayOptions& options) {
  ProtectedPrefixes prefixes;
  for (std::size_t i = 0; i < written.size(); ++i) {
    if (written[i].is_sound()) prefixes.add(options.routes[i]);
  }
  const DefaultAccess access = options.settings.get<GatewayAuthKeys>().default_access;
  for (std::size_t i = 0; i < written.size(); ++i) {
    for (const Route* wider : prefixes.above(options.routes[i])) {
      const std::optional<Protection> dropped = dropped_protection(*wider, options.routes[i], access);
      if (!dropped || !written[i].is_sound() || route_value(written[i], dropped->key).is_written()) continue;
      object_to(written[i][dropped->key],
                fmt::format("the route does not inherit this key from {}; repeat it, or write `{}`",
                            wider->conditions(), dropped->waiver));
      break;
    }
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
  for (const Route& route : options.routes) {
    if (const Result<http::Uri> url = http::Uri::parse(route.url))
      behind_stages.insert("tcp://" + net::HostPort{url->host, url->port}.to_string());
  }
  const std::vector<SettingValue> written = list.is_list() ? list.elements() : std::vector{list};
  for (std::size_t i = 0; i < routes.size(); ++i) {
    const SettingValue allowed = member_of(written[i], "allow_addresses");
    if (allowed.is_written() || (routes[i].service.empty() && !behind_stages.contains(routes[i].url))) continue;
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
  check_tcp_routes(section["tcp_routes"], options);
}

}  // namespace skerry::platform::gateway
