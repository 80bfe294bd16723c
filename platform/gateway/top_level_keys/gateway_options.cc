// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/gateway_options.h"

#include <algorithm>
#include <limits>
#include <set>

#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/limits/address_header.h"
#include "platform/gateway/limits/limit_settings.h"
#include "platform/gateway/reload/registry_config.h"
#include "platform/gateway/stage/features.h"
#include "platform/gateway/stage/range_checks.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

void add_bytes(Fields& fields, std::string_view key, std::size_t& value, std::int64_t max, std::string_view text) {
  ByteSize size{value};
  if (fields.add(key, size, text)) fields.check(check_range(key, static_cast<std::int64_t>(size.value), 1024, max));
  value = size.value;
}

Result<> normalize_trusted_headers(std::vector<std::string>& names) {
  for (std::string& name : names) {
    make_lower_case(name);
    if (!http::is_valid_field_name(name) || name.contains('*'))
      return fail(invalid_field("trusted_headers", fmt::format("\"{}\" is not a header name; list each one", name)));
    if (is_framing_header(name) || header_name_matches("x-skerry-auth-*", name))
      return fail(
          invalid_field("trusted_headers", fmt::format("the gateway manages {}; remove it from the list", name)));
  }
  return {};
}

/// A forwarding header arrives only from a trusted proxy that is trusted with it.
void warn_of_rules_on_forwarding_headers(Fields& fields, const GatewayOptions& options) {
  for (std::size_t i = 0; i < options.routes.size(); ++i) {
    for (const auto* conditions : {&options.routes[i].match_headers, &options.routes[i].match_headers_regex}) {
      for (const auto& [name, value] : *conditions) {
        const bool arrives =
            !options.trusted_proxies.empty() && std::ranges::count(options.trusted_headers, lower_case(name)) > 0;
        if (arrives || !is_forwarding_header(name)) continue;
        fields.warn(fmt::format(
            "routes[{}] never matches, because {} needs trusted_proxies and an entry in trusted_headers", i, name));
      }
    }
  }
}

void warn_of_limits_by_untrusted_headers(Fields& fields, const GatewayOptions& options) {
  std::set<std::string_view> headers;
  for (const Route& route : options.routes) {
    for (const LimitSettings& limit : route.settings.get<LimitKeys>().limits)
      headers.insert(address_header_of(limit.by));
  }
  headers.erase("");
  for (const std::string_view header : headers) {
    if (options.trusted_proxies.empty()) {
      fields.warn(
          fmt::format("a limit by {0} counts all clients of a load balancer as one; set trusted_proxies to its "
                      "addresses and list {0} in trusted_headers, or write `by: address` if there is none",
                      header));
    } else if (std::ranges::count(options.trusted_headers, header) == 0) {
      fields.warn(
          fmt::format("a limit by {} ignores that header; list it in trusted_headers if the load balancer sets it, or "
                      "write `by: address`",
                      header));
    }
  }
}

bool names_the_client(std::string_view header) { return header == "x-forwarded-for" || header == "x-real-ip"; }

void declare_trust(Fields& fields, GatewayOptions& options) {
  std::vector<std::string> proxies;
  if (fields.add("trusted_proxies", proxies,
                 "Addresses and CIDR ranges of the load balancers in front of the gateway. With these, upstreams get "
                 "`X-Real-IP`: the rightmost address in `X-Forwarded-For` that is not listed here.")) {
    if (Result<TrustedProxies> parsed = TrustedProxies::parse(proxies)) {
      options.trusted_proxies = *std::move(parsed);
    } else {
      fields.check(fail(invalid_field("trusted_proxies", parsed.error().message())));
    }
  }
  if (fields.add("trusted_headers", options.trusted_headers,
                 "The headers that those load balancers set. Other headers that name a client, a host, a scheme or a "
                 "path are removed, and so is `baggage`. A listed `X-Forwarded-Host` replaces `Host`.")) {
    fields.check(normalize_trusted_headers(options.trusted_headers));
    if (!proxies.empty() && std::ranges::none_of(options.trusted_headers, names_the_client))
      fields.warn("all clients of a load balancer count as one; add x-forwarded-for or x-real-ip to trusted_headers");
  }
  warn_of_rules_on_forwarding_headers(fields, options);
  warn_of_limits_by_untrusted_headers(fields, options);
}

/// An HTTP/2 header block cannot be much larger, because its CONTINUATION frames are limited.
constexpr std::int64_t kMaxHeaderSettingBytes = 128 * 1024;

void declare_listener_limits(Fields& fields, http::ServerOptions& server) {
  add_positive(fields, "max_connections", server.max_connections,
               "The most open connections from clients. Each listener counts its own, and closes further ones at once. "
               "`http_server_limits_total` counts how often this and the following limits are reached.");
  add_positive(fields, "max_concurrent_streams", server.http2.max_concurrent_streams,
               "The most requests at once on one HTTP/2 connection.");
  add_bytes(fields, "max_header_bytes", server.http1.max_head_bytes, kMaxHeaderSettingBytes,
            "The maximum size of a request's line and headers. HTTP/2 allows twice as much.");
  if (server.http1.max_head_bytes != http::Http1Limits().max_head_bytes)
    server.http2.max_header_list_bytes = http2_header_list_bytes(server.http1.max_head_bytes);
  add_bytes(fields, "max_request_line_bytes", server.http1.max_start_line_bytes, http::kMaxUriBytes,
            "The maximum size of an HTTP/1.1 request line, which holds the URL.");
  if (server.http1.max_start_line_bytes >
      std::max(server.http1.max_head_bytes, http::Http1Limits().max_start_line_bytes))
    fields.warn("max_header_bytes includes the request line; raise it above max_request_line_bytes");
  add_in_range(fields, "max_header_count", server.http1.max_fields, 1, http::Http2Options().max_header_fields,
               "The most headers in an HTTP/1.1 request. HTTP/2 allows 1000.");
  add_bytes(fields, "max_buffered_bytes", server.max_buffered_bytes, std::numeric_limits<std::int64_t>::max(),
            "The memory for all clients that send or read slowly.");
  add_positive(fields, "header_timeout", server.header_timeout, "How long a client may take to send its headers.");
  add_positive(fields, "body_timeout", server.body_timeout, "How long a request body may be silent.");
  fields.add_size("min_body_bytes_per_second", server.min_body_bytes_per_second,
                  "The slowest upload that is accepted; 0 accepts any.");
  add_positive(fields, "write_timeout", server.write_timeout, "How long a client may read nothing of a response.");
}

void declare_upstream_limits(Fields& fields, ForwarderLimits& limits) {
  add_positive(fields, "max_connections_per_instance", limits.max_connections_per_endpoint,
               "The most connections from each worker to one instance of a service.");
  add_positive(fields, "max_connections_per_url", limits.max_connections_per_url,
               "The most connections from each worker to one address of a `url`.");
  add_positive(fields, "max_waiting_requests", limits.max_waiting_requests,
               "The most requests that wait for one of those connections, per worker and instance. Further ones get "
               "503. Over HTTP/1.1, each open event stream takes a connection.");
  add_bytes(fields, "max_response_header_bytes", limits.max_response_header_bytes, kMaxHeaderSettingBytes,
            "The maximum size of an upstream's status line and headers. HTTP/2 allows twice as much.");
}

}  // namespace

void GatewayOptions::declare(Fields& fields) {
  // Unlike other keys, this one causes no warning without a value: a gateway without routes leaves nothing open.
  const SettingValue list = fields.custom<std::vector<Route>>(
      "routes",
      "The routes. The most specific one that matches a request handles it. An exact host comes before a wildcard, and "
      "that before no host. From left to right, a literal segment comes before a variable, and that before the end of "
      "a prefix. At the same path, `path` comes before `path_prefix`, an expression before none, and more conditions "
      "before fewer. The order in the file breaks a tie.");
  if (list.is_set()) read_setting(list, routes);
  std::set<std::string> advertised;
  for (std::size_t i = 0; i < routes.size(); ++i) {
    if (!routes[i].pattern().empty() || advertised.insert(routes[i].service + routes[i].conditions()).second) continue;
    fields.warn(fmt::format("routes[{}] is shadowed by an earlier route to the same service; remove one", i));
  }
  fields.custom("defaults",
                "Route keys for every route that does not set them. A route opts out with `null`. A route's own value "
                "replaces the default as a whole. Routes inherit nothing from each other.");
  if (SettingShape* shape = fields.described()) shape->name = "route";
  fields.add_size("max_body_bytes", server.max_body_bytes,
                  "The maximum size of a request body, or of each message in a gRPC call.");
  if (server.max_body_bytes == 0)
    fields.warn("max_body_bytes: 0 does not mean unlimited; every request body is refused");
  fields.add(
      "openapi", openapi,
      "Whether `GET /openapi.json` describes the routed services. Under `default_access: deny`, it lists only public "
      "routes, and those with the same access as a route for `/` that guards it.");
  declare_trust(fields, *this);
  server.idle_timeout = *fields.duration_or("idle_timeout", "idle_timeout_ms", server.idle_timeout,
                                            "How long a client's connection stays open without a request. Set it above "
                                            "a load balancer's keep-alive timeout.");
  limits.max_response_silence =
      *fields.duration_or("stream_idle_timeout", "stream_idle_timeout_ms", limits.max_response_silence,
                          "How long a WebSocket or a response body may be silent.");
  declare_listener_limits(fields, server);
  declare_upstream_limits(fields, limits);
  section<RegistryConfigKeys>(fields, settings);
  for (const Feature& feature : all_features()) {
    if (feature.gateway_settings != nullptr) feature.gateway_settings(fields, settings);
  }
}

}  // namespace skerry::platform::gateway
