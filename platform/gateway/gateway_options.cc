// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/gateway_options.h"

#include <set>

#include "platform/gateway/chain/features.h"
#include "platform/gateway/settings/registry_config.h"

namespace skerry::platform::gateway {
namespace {

void add_milliseconds(Fields& fields, std::string_view key, std::chrono::milliseconds& value, std::string_view text) {
  auto count = static_cast<std::uint32_t>(value.count());
  if (!fields.add(key, count, text)) return;
  if (count == 0) fields.check(fail(invalid_field(key, "expected at least 1")));
  value = std::chrono::milliseconds(count);
}

}  // namespace

void GatewayOptions::declare(Fields& fields) {
  fields.add("routes", routes, "The routes. The most specific one that matches a request handles it.");
  std::set<std::string> advertised;
  for (std::size_t i = 0; i < routes.size(); ++i) {
    if (!routes[i].pattern().empty() || advertised.insert(routes[i].service + routes[i].conditions()).second) continue;
    fields.warn(fmt::format("routes[{}] is shadowed by an earlier route to the same service; remove one", i));
  }
  fields.allow("defaults", "Route keys for every route that does not set them. A route opts out with `null`.");
  fields.add("max_body_bytes", server.max_body_bytes, "The maximum size of a request body.");
  if (server.max_body_bytes == 0)
    fields.warn("max_body_bytes: 0 does not mean unlimited; every request body is refused");
  fields.add("openapi", openapi, "Whether `GET /openapi.json` describes the routed services.");
  std::vector<std::string> proxies;
  if (fields.add("trusted_proxies", proxies, "Addresses and CIDR ranges whose `X-Forwarded-*` headers are trusted.")) {
    if (Result<TrustedProxies> parsed = TrustedProxies::parse(proxies)) {
      trusted_proxies = *std::move(parsed);
    } else {
      fields.check(fail(invalid_field("trusted_proxies", parsed.error().message())));
    }
  }
  add_milliseconds(fields, "idle_timeout_ms", server.idle_timeout,
                   "How long a client's connection stays open without a request.");
  add_milliseconds(fields, "stream_idle_timeout_ms", limits.max_response_silence,
                   "How long a WebSocket or a response body may be silent.");
  section<RegistryConfigKeys>(fields, settings);
  for (const Feature& feature : all_features()) {
    if (feature.gateway_settings != nullptr) feature.gateway_settings(fields, settings);
  }
}

}  // namespace skerry::platform::gateway
