// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/chain/arrival.h"

#include <algorithm>

#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/sampling_threshold.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/uri.h"
#include "skerry/http/websocket.h"

namespace skerry::platform::gateway {
namespace {

bool may_be_set_by_proxy(std::string_view name, const GatewayOptions& options) {
  return std::ranges::count(options.trusted_headers, name) > 0;
}

/// Empty unless the request asks to switch its connection to another protocol (RFC 9110 section 7.8).
std::string offered_upgrade(const http::Request& request) {
  bool is_announced = false;
  std::string offer;
  for (const auto [name, value] : request.headers) {
    if (name == "upgrade") offer.append(offer.empty() ? "" : ",").append(value);
    for (std::string_view rest = name == "connection" ? value : ""; !rest.empty();)
      is_announced = equals_ignoring_case(trim(take_until(rest, ',')), "upgrade") || is_announced;
  }
  return is_announced && request.version == http::Version::kHttp11 ? offer : std::string();
}

/// A proxy may pass on its client's Connection header, which must not remove what the proxy says about that client.
void drop_connection_options(RequestContext& context, const GatewayOptions& options) {
  http::Request& request = context.request;
  bool names_headers = false;
  for (const auto [name, value] : request.headers) {
    if (name == "connection" && !http::internal::equals_ignoring_case(value, "keep-alive")) names_headers = true;
  }
  if (!names_headers) return;
  const bool is_websocket = http::asks_for_websocket(request);
  if (!is_websocket) context.upgrade = offered_upgrade(request);
  http::Headers spared;
  for (const auto [name, value] : request.headers) {
    if (may_be_set_by_proxy(name, options)) spared.add_validated(name, value);
  }
  for (const auto [name, value] : spared) request.headers.remove(name);
  http::remove_hop_by_hop(request.headers);
  for (const auto [name, value] : spared) request.headers.add_validated(name, value);
  if (!is_websocket) return;
  request.headers.add_validated("connection", "upgrade");
  request.headers.add_validated("upgrade", "websocket");
}

/// Empty if the proxy names no valid address.
std::string client_behind_proxy(const http::Headers& headers, const TrustedProxies& proxies) {
  std::string list;
  for (const auto [name, value] : headers) {
    if (name == "x-forwarded-for") list.append(list.empty() ? "" : ",").append(value);
  }
  return std::string(proxies.client_of(list.empty() ? headers.get("x-real-ip").value_or("") : list));
}

/// A proxy that appends to the header puts its own word last.
void adopt_forwarded_host(http::Request& request) {
  const std::vector<std::string_view> lines = request.headers.get_all("x-forwarded-host");
  if (lines.empty()) return;
  const std::string_view host = http::internal::trim(lines.back().substr(lines.back().rfind(',') + 1));
  if (http::is_valid_authority(host)) request.authority = host;
  // Forwarding writes it again, from the authority.
  request.headers.remove("x-forwarded-host");
}

bool is_from_trusted_proxy(const http::Request& request, const GatewayOptions& options) {
  const TrustedProxies& proxies = options.trusted_proxies;
  return !proxies.empty() && request.connection && proxies.contains(request.connection->peer);
}

}  // namespace

void screen_trace_headers(http::Request& request, const GatewayOptions& options) {
  constexpr std::string_view kName = "tracestate";
  if (!may_be_set_by_proxy("baggage", options) || !is_from_trusted_proxy(request, options))
    request.headers.remove("baggage");
  if (may_be_set_by_proxy(kName, options)) {
    if (!is_from_trusted_proxy(request, options)) request.headers.remove(kName);
    return;
  }
  std::string state;
  for (const std::string_view line : request.headers.get_all(kName)) state.append(line).append(",");
  state = without_sampling_threshold(state);
  request.headers.remove(kName);
  if (!state.empty()) request.headers.add_validated(kName, state);
}

void note_arrival(RequestContext& context, const GatewayOptions& options) {
  http::Request& request = context.request;
  if (request.version != http::Version::kHttp2) drop_connection_options(context, options);
  context.request_id = request_id(request.headers);
  context.is_grpc = request.method == "POST" && request.version == http::Version::kHttp2 && is_grpc(request.headers);
  const std::string_view peer = request.connection ? request.connection->peer : std::string_view();
  const TrustedProxies& proxies = options.trusted_proxies;
  context.from_trusted_proxy = is_from_trusted_proxy(request, options);
  remove_untrusted_headers(request.headers, context.from_trusted_proxy, options.trusted_headers);
  adopt_forwarded_host(request);
  if (context.from_trusted_proxy) context.client_address = client_behind_proxy(request.headers, proxies);
  if (!context.client_address.empty()) return;
  context.client_address = peer.starts_with('[') ? peer.substr(1, peer.find(']') - 1) : peer.substr(0, peer.rfind(':'));
}

}  // namespace skerry::platform::gateway
