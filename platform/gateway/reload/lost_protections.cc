// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/reload/lost_protections.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/combinations/protections.h"
#include "platform/gateway/combinations/sample_router.h"
#include "platform/gateway/listener_flags.h"
#include "platform/gateway/tcp/tcp_settings.h"
#include "platform/gateway/tls/tls_settings.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

using Losses = std::set<std::string>;

/// The routes that get the requests of `old`.
std::set<const Route*> heirs_of(const Route& old, const SampleRouter& router) {
  std::set<const Route*> heirs;
  for (const std::string& host : SampleRouter::hosts_of(old)) {
    for (const std::string& method : SampleRouter::methods_of(old)) {
      for (const std::string& listener : router.listeners_of(old)) {
        const Route* heir = router.find(old, method, host, listener);
        if (heir != nullptr) heirs.insert(heir);
        if (old.service.empty() || (heir != nullptr && heir->pattern() == old.pattern())) continue;
        // The service may advertise the path.
        heir = router.find({.service = old.service}, method, host, listener);
        if (heir != nullptr && heir->pattern().empty()) heirs.insert(heir);
      }
    }
  }
  return heirs;
}

/// Routes may differ only in their listeners.
std::string with_listeners(const Route& route) {
  const auto& names = route.settings.get<RouteListenerKeys>().names;
  return fmt::format("{}\n{}", route.conditions(), fmt::join(names.value_or(std::vector<std::string>()), " "));
}

void compare_routes(const GatewayOptions& before, const GatewayOptions& after, Losses& losses) {
  std::set<std::string> known;
  std::vector<const Route*> routes;
  routes.reserve(after.routes.size());
  for (const Route& route : before.routes) known.insert({route.conditions(), with_listeners(route)});
  for (const Route& route : after.routes) routes.push_back(&route);
  const SampleRouter router(std::move(routes));
  for (const Route& old : before.routes) {
    if (std::ranges::all_of(kProtections, [&](const Protection& one) { return demand_of(old, one).entries.empty(); }))
      continue;
    const std::string target = target_of(old);
    const std::string name = old.pattern().empty() ? old.service : old.conditions();
    for (const Route* heir : heirs_of(old, router)) {
      const bool has_same_target = !target.empty() && target == target_of(*heir);
      // What another route says was not meant for these requests.
      const bool is_other = (heir->conditions() != old.conditions() && known.contains(heir->conditions())) ||
                            (with_listeners(*heir) != with_listeners(old) && known.contains(with_listeners(*heir)));
      if (!has_same_target && (is_other || heir->pattern() != old.pattern())) continue;
      for (const Protection& one : kProtections) {
        if (!is_weaker(*heir, old, one, after)) continue;
        if (is_other) {
          losses.insert(
              fmt::format("the route {} is gone, so its requests reach {} without its {}; restore it, or to open them, "
                          "save it with `{}` first or restart",
                          name, target, one.key, one.waiver));
        } else if (demand_of(*heir, one).source < demand_of(old, one).source) {
          losses.insert(
              fmt::format("a route has lost its {}; restore the key of {}, or write `{}`", one.key, name, one.waiver));
        }
      }
    }
  }
}

void compare_tcp_routes(const TcpKeys& before, const TcpKeys& after, Losses& losses) {
  for (const TcpRouteSettings& old : before.routes) {
    const auto with_hosts = [&](const std::vector<std::string>& hosts) {
      return std::ranges::find_if(after.routes, [&](const TcpRouteSettings& route) {
        return route.listener == old.listener && route.hosts == hosts &&
               (hosts == old.hosts || (route.service == old.service && route.url == old.url));
      });
    };
    auto heir = with_hosts(old.hosts);
    if (heir == after.routes.end()) heir = with_hosts({});
    if (heir == after.routes.end()) continue;
    const auto& [allowed, denied] = old.addresses;
    // Only "::/0" has both ends of the address space.
    if (allowed && !(allowed->contains("::") && allowed->contains("ffff::")) && !heir->addresses.allowed)
      losses.insert("the TCP route " + old.name + " has lost its allow_addresses; restore them, or write [\"::/0\"]");
    if (denied && !denied->empty() && !heir->addresses.denied)
      losses.insert("the TCP route " + old.name + " has lost its deny_addresses; restore them, or write []");
  }
}

bool covers_host(const std::string& pattern, const std::string& host) {
  return equals_ignoring_case(pattern, host) ||
         (pattern.starts_with('*') && lower_case(host).ends_with(lower_case(pattern.substr(1))));
}

void compare_client_cas(const TlsSettings& before, const TlsSettings& after, const std::vector<Route>& routes,
                        Losses& losses) {
  const std::string& common = after.handshake.client_ca.value;
  // `*` stands for the section, whose rules are for all names.
  const auto compare = [&](const std::string& name, const HandshakeSettings& old) {
    if (old.client_ca.value.empty() || old.client_cert_optional) return;
    const auto keeps = [&](const TlsHostSettings& host) {
      const auto covers = [&](const std::string& pattern) { return covers_host(pattern, name); };
      return !host.handshake.client_ca.value.empty() && std::ranges::any_of(host.names, covers);
    };
    const auto serves = [&](const Route& route) {
      const auto overlaps = [&](const std::string& host) { return covers_host(host, name) || covers_host(name, host); };
      return route.hosts.empty() || std::ranges::any_of(route.hosts, overlaps);
    };
    const bool is_inherited = name == "*" ? !common.empty() : common == old.client_ca.value;
    if (is_inherited || std::ranges::any_of(after.hosts, keeps) || std::ranges::none_of(routes, serves)) return;
    losses.insert("tls has lost its client_ca for " + name +
                  "; restore it, or save it with `client_cert_optional: true` before you remove it");
  };
  compare("*", before.handshake);
  for (const TlsHostSettings& host : before.hosts) {
    for (const std::string& name : host.names) compare(name, host.handshake);
  }
}

}  // namespace

std::set<std::string> lost_protections(const GatewayOptions& before, const GatewayOptions& after) {
  Losses losses;
  compare_routes(before, after, losses);
  compare_tcp_routes(before.settings.get<TcpKeys>(), after.settings.get<TcpKeys>(), losses);
  const std::optional<TlsSettings>& old_tls = before.settings.get<TlsKeys>().tls;
  const std::optional<TlsSettings>& tls = after.settings.get<TlsKeys>().tls;
  if (old_tls && tls && after.settings.get<ListenerFlags>().client_ca.empty())
    compare_client_cas(*old_tls, *tls, after.routes, losses);
  const auto lacks_auth = [](const Route& route) { return !route.settings.get<RouteAuthKeys>().auth; };
  if (before.settings.get<GatewayAuthKeys>().default_access == DefaultAccess::kDeny &&
      !after.settings.get<GatewayAuthKeys>().sets_default_access && std::ranges::any_of(after.routes, lacks_auth)) {
    losses.insert("the section has lost its default_access; restore the key, or write `default_access: allow`");
  }
  return losses;
}

}  // namespace skerry::platform::gateway
