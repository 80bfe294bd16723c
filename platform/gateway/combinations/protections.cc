// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/combinations/protections.h"

#include <boost/json/value.hpp>

#include <algorithm>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/listener_keys.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {

struct Demands {
  std::array<Demand, kProtections.size()> all = {};
  std::string folder = {};
};

namespace {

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

bool is_served_everywhere(const Route& route, const GatewayOptions& options) {
  const auto serves = [&](const auto& listener) {
    return listener.second.tcp || listener.second.redirect_to_https || is_served_on(route, listener.first);
  };
  return is_served_on(route, kMainListener) &&
         std::ranges::all_of(options.settings.get<ListenerKeys>().listeners, serves);
}

}  // namespace

void record_demands(const SettingValue& written, Route& route) {
  Demands demands;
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

std::string target_of(const Route& route) {
  if (route.upstream().empty()) return route.demands ? route.demands->folder : "";
  const std::string server = server_of(route.upstream());
  const bool is_local = server.starts_with("localhost:") || server.starts_with("[::1]:");
  return is_local ? "127.0.0.1" + server.substr(server.rfind(':')) : server;
}

std::string server_of(const std::string& upstream) {
  if (!upstream.contains("://")) return upstream;
  const Result<http::Uri> url = http::Uri::parse(upstream.starts_with("tcp:") ? "http" + upstream.substr(3) : upstream);
  return url ? net::HostPort{url->host, url->port}.to_string() : upstream;
}

}  // namespace skerry::platform::gateway
