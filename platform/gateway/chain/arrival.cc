// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/chain/arrival.h"

#include "platform/gateway/forwarding/forwarded_head.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/websocket.h"

namespace skerry::platform::gateway {
namespace {

void drop_connection_options(http::Request& request) {
  bool names_headers = false;
  for (const auto [name, value] : request.headers) {
    if (name == "connection" && !http::internal::equals_ignoring_case(value, "keep-alive")) names_headers = true;
  }
  if (!names_headers) return;
  const bool is_websocket = http::asks_for_websocket(request);
  http::remove_hop_by_hop(request.headers);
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

}  // namespace

void note_arrival(RequestContext& context, const GatewayOptions& options) {
  http::Request& request = context.request;
  if (request.version != http::Version::kHttp2) drop_connection_options(request);
  context.request_id = request_id(request.headers);
  context.is_grpc = is_grpc(request.headers);
  const std::string_view peer = request.connection ? request.connection->peer : std::string_view();
  const TrustedProxies& proxies = options.trusted_proxies;
  context.from_trusted_proxy = options.trust_forwarded || (!proxies.empty() && proxies.contains(peer));
  if (context.from_trusted_proxy) context.client_address = client_behind_proxy(request.headers, proxies);
  if (!context.client_address.empty()) return;
  context.client_address = peer.starts_with('[') ? peer.substr(1, peer.find(']') - 1) : peer.substr(0, peer.rfind(':'));
}

}  // namespace skerry::platform::gateway
