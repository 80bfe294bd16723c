// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/combinations/unused_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "platform/gateway/combinations/protections.h"
#include "platform/settings/objection.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kAnsweringKinds[] = {"files", "publish", "redirect", "respond"};
/// Every other key of a route needs an upstream. Each has a space on both sides.
constexpr std::string_view kKeysWithoutUpstream =
    " name hosts path_prefix path match_slash path_regex methods match_headers match_query match_headers_regex"
    " match_query_regex grpc admin_paths listeners cors compression response_headers error_pages "
    "replace_upstream_errors"
    " allow_addresses deny_addresses max_body_bytes max_header_bytes max_url_bytes rate_limit quota concurrency_limit"
    " limit_headers auth allow stages fault files publish redirect respond ";

std::vector<SettingValue> named_entries(const SettingValue& mapping) {
  std::vector<SettingValue> entries;
  if (!mapping.is_mapping()) return entries;
  for (const std::string& name : mapping.keys()) entries.push_back(mapping[name]);
  return entries;
}

/// A key of `defaults` is meant for the routes that can use it.
void check_route_keys(const SettingValue& section, const SettingValue& route) {
  const auto has = [&](std::string_view key) { return is_turned_on(route_value(route, key)); };
  const auto* kind = std::ranges::find_if(kAnsweringKinds, has);
  if (kind != std::end(kAnsweringKinds) && !has("service") && !has("url")) {
    for (const std::string& key : route.keys()) {
      if (kKeysWithoutUpstream.contains(fmt::format(" {} ", key))) continue;
      object_if_on(route, {key}, fmt::format("with {}, only with a service or a url; remove it", *kind));
    }
    // It would seem to keep each client to a part of the folder.
    if (*kind == "files" && has("rewrite") && !route["rewrite"].is_written())
      object_to(route["rewrite"], "the default has no effect with files; write `rewrite: false` here");
  }
  if (!has("rate_limit") && !has("quota") && !has("concurrency_limit"))
    object_if_on(route, {"limit_headers"}, "without a limit; add one, or remove this key");
  if (!has("error_pages") && !section["error_pages"].is_set())
    require_beside(route, {"replace_upstream_errors"}, "error_pages");
  require_beside(route_value(route, "publish"), {"source"}, "type");
  const std::vector<SettingValue> methods = entries_of(route_value(route, "methods"));
  const auto reads = [](const SettingValue& method) {
    return equals_ignoring_case(method.text(), "GET") || equals_ignoring_case(method.text(), "HEAD") ||
           !method.is_sound();
  };
  if (!methods.empty() && std::ranges::none_of(methods, reads))
    object_if_on(route, {"cache"}, "without the method GET; remove it");
  if (const SettingValue retry = route["retry"]; member_of(retry, "attempts").as_count() == 1U)
    object_if_on(retry, {"statuses", "backoff"}, "with one attempt; raise attempts, or remove this key");
}

void check_upstreams_are_used(const SettingValue& section, std::span<const SettingValue> routes) {
  const SettingValue upstreams = section["upstreams"];
  if (!upstreams.is_mapping()) return;
  std::set<std::string> used{"*"};
  bool is_complete = true;
  const auto use = [&](const SettingValue& name) {
    if (name.is_text()) used.insert(server_of(name.text()));
    is_complete = is_complete && name.is_sound();
  };
  for (const char* key : {"service", "url"}) {
    for (const SettingValue& route : entries_of(section["tcp_routes"])) use(member_of(route, key));
    for (const SettingValue& route : routes) {
      use(route_value(route, key));
      for (const char* branch : {"split", "mirror"}) {
        for (const SettingValue& target : entries_of(route_value(route, branch))) use(member_of(target, key));
      }
    }
  }
  for (const std::string& name : upstreams.keys()) {
    if (is_complete && !used.contains(server_of(name)))
      object_if_on(upstreams, {name}, "while no route has this service or url; correct the name, or remove it");
  }
}

}  // namespace

void object_to_unused_keys(const SettingValue& section, std::span<const SettingValue> routes) {
  for (const SettingValue& route : routes) {
    if (route.is_mapping()) check_route_keys(section, route);
  }
  // Other routes may come from the registry.
  if (!routes.empty() && !section["registry_config"].is_set()) check_upstreams_are_used(section, routes);
  require_beside(section["access_log"], {"max_size", "max_files"}, "path");
  require_beside(section["limit_store"], {"password", "ca", "timeout", "lease_time", "key_prefix"}, "redis");
  for (const SettingValue& listener : named_entries(section["listeners"]))
    require_beside(listener, {"https_port"}, "redirect_to_https");
  for (const SettingValue& provider : named_entries(section["auth"])) {
    const SettingValue jwt = member_of(provider, "jwt");
    if (member_of(jwt, "secret").is_set() || is_turned_on(member_of(jwt, "public_keys")))
      object_if_on(jwt, {"refresh_interval", "min_refresh_interval", "max_key_age"}, "with fixed keys; remove it");
  }
}

}  // namespace skerry::platform::gateway
