// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/combinations/protections.h"

#include <boost/json/value.hpp>

#include <algorithm>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/listener_keys.h"
#include "platform/gateway/protection/protection_settings.h"
#include "platform/settings/objection.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {

struct Demands {
  std::array<Demand, kProtections.size()> all = {};
  std::string folder = {};
  /// All that may get a request: the upstream, the targets of a split or a mirror, and their fixed addresses.
  std::set<std::string> servers = {};
  /// Equal for routes that admit the same clients. Unset if that is not known.
  std::optional<std::string> access = std::nullopt;
};

namespace {

std::string with_one_loopback(const std::string& server) {
  const bool is_local = server.starts_with("localhost:") || server.starts_with("[::1]:");
  return is_local ? "127.0.0.1" + server.substr(server.rfind(':')) : server;
}

bool are_possible_aliases(std::string_view one, std::string_view other) {
  if (one.starts_with("unix:") || other.starts_with("unix:")) return false;
  if (one.contains(':') && other.contains(':')) return one.substr(one.rfind(':')) == other.substr(other.rfind(':'));
  return one.contains(':') || other.contains(':');
}

bool needs_caller(const Route& route) {
  const std::optional<RouteAuth>& auth = route.settings.get<RouteAuthKeys>().auth;
  return auth && !auth->any_of.empty() && !auth->optional;
}

std::set<std::string> written_entries(const SettingValue& value) {
  std::set<std::string> entries;
  for (const SettingValue& entry : entries_of(value.with(References::kVerbatim)))
    entries.insert(entry.is_text() ? entry.text() : json_text(entry.json()));
  return entries;
}

std::optional<std::string> written_access(const SettingValue& written) {
  // These keep nobody out. Each has a space on both sides.
  constexpr std::string_view kOpenKeys =
      " name hosts path_prefix path match_slash path_regex methods match_headers match_query match_headers_regex"
      " match_query_regex service url protocol preserve_host admin_paths deadline deadline_ms upstream_tls cors"
      " compression response_headers error_pages replace_upstream_errors files rewrite mirror split sticky cache"
      " interim_responses retry timeouts circuit_breaker ";
  static const SettingShape kShape = shape_of<Route>();
  std::string access;
  for (const SettingShape& part : kShape.parts) {
    const SettingValue value = route_value(written, part.key);
    if (!value.is_set() || kOpenKeys.contains(fmt::format(" {} ", part.key))) continue;
    const std::string text = json_text(value.with(References::kVerbatim).json());
    // Their outcome may depend on the route's name and parameters.
    if (part.key == "stages" || (part.key == "allow" && text.contains("\"{")) || text.contains("{param:") ||
        text.contains("{route}"))
      return std::nullopt;
    access.append(part.key).append(text);
  }
  return access;
}

std::set<std::string> servers_behind(const SettingValue& written, const UpstreamKeys& upstreams) {
  std::set<std::string> servers;
  const auto add = [&](const SettingValue& name) {
    if (!name.is_text()) return;
    const std::string server = server_of(name.text());
    servers.insert(with_one_loopback(server));
    for (const auto& [listed, settings] : upstreams.upstreams) {
      if (settings.addresses.empty() || server_of(listed) != server) continue;
      for (const net::HostPort& address : settings.addresses) servers.insert(with_one_loopback(address.to_string()));
    }
  };
  for (const char* key : {"service", "url"}) {
    add(route_value(written, key));
    for (const char* branch : {"split", "mirror"}) {
      for (const SettingValue& target : entries_of(route_value(written, branch))) add(member_of(target, key));
    }
  }
  return servers;
}

bool is_served_everywhere(const Route& route, const GatewayOptions& options) {
  const auto serves = [&](const auto& listener) {
    return listener.second.tcp || listener.second.redirect_to_https || is_served_on(route, listener.first);
  };
  return is_served_on(route, kMainListener) &&
         std::ranges::all_of(options.settings.get<ListenerKeys>().listeners, serves);
}

}  // namespace

void record_demands(const SettingValue& written, const GatewayOptions& options, Route& route) {
  Demands demands{.servers = servers_behind(written, options.settings.get<UpstreamKeys>())};
  if (const SettingValue files = route_value(written, "files"); is_turned_on(files))
    demands.folder = json_text((files.is_mapping() ? files["root"] : files).with(References::kVerbatim).json());
  for (std::size_t i = 0; i < kProtections.size(); ++i) {
    const std::string_view key = kProtections[i].key;
    SettingValue value = route_value(written, key);
    if (key == "request_headers" && value.is_mapping()) value = value["remove"];
    if (!value.is_written()) continue;
    Demand& demand = demands.all[i];
    demand.source = member_of(written, key).is_written() ? Demand::Source::kRoute : Demand::Source::kDefaults;
    if (key != "auth") {
      demand.entries = written_entries(value);
    } else if (needs_caller(route)) {
      const std::vector<std::string>& providers = route.settings.get<RouteAuthKeys>().auth->any_of;
      demand.entries = {providers.begin(), providers.end()};
    }
    if (key == "allow_addresses" && demand.entries.contains("::/0")) demand.entries.clear();
  }
  if (written.is_mapping()) demands.access = written_access(written);
  route.demands = std::make_shared<const Demands>(std::move(demands));
}

const Demand& demand_of(const Route& route, const Protection& protection) {
  static const Demand kNone;
  if (!route.demands) return kNone;
  return route.demands->all.at(static_cast<std::size_t>(&protection - kProtections.data()));
}

bool is_weaker(const Route& route, const Route& model, const Protection& protection, const GatewayOptions& options) {
  const std::set<std::string>& wanted = demand_of(model, protection).entries;
  const std::set<std::string>& given = demand_of(route, protection).entries;
  const bool is_closed = !route.settings.get<RouteAuthKeys>().auth &&
                         options.settings.get<GatewayAuthKeys>().default_access == DefaultAccess::kDeny;
  if (wanted.empty() || is_closed) return false;
  // `auth: none` says it for both keys.
  if (protection.key == "allow" && !needs_caller(route)) return false;
  if (protection.key == "listeners" && is_served_everywhere(model, options)) return false;
  if (protection.key == "request_headers" && target_of(route) != target_of(model)) return false;
  if (!protection.admits) return !std::ranges::includes(given, wanted);
  return given.empty() || !std::ranges::includes(wanted, given);
}

bool have_same_access(const Route& a, const Route& b) {
  if (a.settings.empty() && b.settings.empty()) return true;
  return a.demands && b.demands && a.demands->access && a.demands->access == b.demands->access;
}

bool may_share_content(const Route& a, const Route& b) {
  if (!a.demands || !b.demands) return target_of(a) == target_of(b);
  const auto is_shared = [&](const std::string& server) { return b.demands->servers.contains(server); };
  return (!folder_of(a).empty() && !folder_of(b).empty()) || std::ranges::any_of(a.demands->servers, is_shared);
}

bool may_be_aliases(const Route& a, const Route& b) {
  if (!a.demands || !b.demands) return are_possible_aliases(target_of(a), target_of(b));
  for (const std::string& one : a.demands->servers) {
    for (const std::string& other : b.demands->servers) {
      if (are_possible_aliases(one, other)) return true;
    }
  }
  return false;
}

std::string folder_of(const Route& route) { return route.demands ? route.demands->folder : ""; }

std::string target_of(const Route& route) {
  return route.upstream().empty() ? folder_of(route) : with_one_loopback(server_of(route.upstream()));
}

std::string server_of(const std::string& upstream) {
  if (!upstream.contains("://")) return upstream;
  const Result<http::Uri> url = http::Uri::parse(upstream.starts_with("tcp:") ? "http" + upstream.substr(3) : upstream);
  return url ? net::HostPort{url->host, url->port}.to_string() : upstream;
}

}  // namespace skerry::platform::gateway
