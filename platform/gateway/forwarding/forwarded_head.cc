// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/forwarding/forwarded_head.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "platform/gateway/stage/sockets.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/uri.h"
#include "skerry/http/websocket.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kWebSocket = "websocket";
constexpr int kSwitchingProtocols = 101;

bool is_request_id_character(char character) {
  const bool alphanumeric = (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') ||
                            (character >= '0' && character <= '9');
  return alphanumeric || std::string_view("-._~:/+=@").find(character) != std::string_view::npos;
}

/// The host of "127.0.0.1:51234" and "[::1]:51234".
std::string_view host_of(std::string_view peer) {
  if (peer.starts_with('[')) return peer.substr(1, peer.find(']') - 1);
  return peer.substr(0, peer.rfind(':'));
}

std::string_view protocol_of(http::Version version) {
  switch (version) {
    case http::Version::kHttp10:
      return "1.0";
    case http::Version::kHttp11:
      return "1.1";
    case http::Version::kHttp2:
      return "2.0";
  }
  return "1.1";
}

/// Appends to a list header, merging repeated headers into one.
void append_to_list(http::Headers& headers, std::string_view name, std::string_view item, std::string_view separator) {
  if (!headers.contains(name)) return headers.add_validated(name, item);
  std::string list;
  for (const std::string_view value : headers.get_all(name)) list.append(value).append(separator);
  list.append(item);
  (void)headers.set(name, list);
}

void add_via(http::Headers& headers, http::Version version) {
  std::string hop(protocol_of(version));
  hop.append(" ").append(kViaName);
  append_to_list(headers, "via", hop, ", ");
}

/// `id` is from request_id(), which has checked it.
void set_request_id(http::Headers& headers, std::string_view id) {
  headers.remove(kRequestIdField);
  headers.add_validated(kRequestIdField, id);
}

void join_cookies(http::Headers& headers) {
  // HTTP/2 may split the Cookie header, which HTTP/1.1 does not allow (RFC 9113 section 8.2.3).
  const std::vector<std::string_view> crumbs = headers.get_all("cookie");
  if (crumbs.size() < 2) return;
  std::string whole;
  for (const std::string_view crumb : crumbs) {
    if (!whole.empty()) whole.append("; ");
    whole.append(crumb);
  }
  (void)headers.set("cookie", whole);
}

void add_forwarded(http::Headers& headers, const http::Request& request) {
  if (request.connection) append_to_list(headers, "x-forwarded-for", host_of(request.connection->peer), ", ");
  // Use this connection's scheme unless a trusted proxy has already set the header.
  if (!headers.contains("x-forwarded-proto"))
    headers.add_validated("x-forwarded-proto", request.connection && request.connection->tls ? "https" : "http");
  if (!request.authority.empty() && !headers.contains("x-forwarded-host")) {
    (void)headers.add("x-forwarded-host", request.authority);
  }
}

}  // namespace

std::string request_id(const http::Headers& headers) {
  const std::string_view given = headers.get(kRequestIdField).value_or("");
  const bool is_valid = !given.empty() && given.size() <= kMaxRequestIdBytes &&
                        headers.get_all(kRequestIdField).size() == 1 &&
                        std::ranges::all_of(given, is_request_id_character);
  return is_valid ? std::string(given) : random_id();
}

http::RequestHead forwarded_request(const http::Request& request, const Route& route, ForwardedRules rules) {
  http::RequestHead head{
      .method = request.method, .target = request.target, .authority = route.service, .headers = request.headers};
  if (is_socket_url(route.url)) {
    head.authority = kSocketHost;
  } else if (const Url url(route.url); !url.scheme.empty()) {
    head.scheme = url.scheme;
    head.authority = url.authority;
  }
  if (route.sends_clients_host() && !request.authority.empty()) head.authority = request.authority;
  http::Headers& headers = head.headers;
  http::remove_hop_by_hop(headers);
  if (route.protocol == http::Protocol::kHttp1) headers.remove("te");
  // These headers address the gateway, which reads the body and is the proxy.
  for (const std::string_view name : {"expect", "proxy-authorization", "http2-settings"}) headers.remove(name);
  const TrustedProxies* proxies = request.connection ? rules.trusted_proxies : nullptr;
  join_cookies(headers);
  // Some proxies name the client in X-Real-IP only.
  const bool has_client = headers.contains("x-real-ip") && !headers.contains("x-forwarded-for");
  add_forwarded(headers, request);
  if (proxies != nullptr && !has_client) {
    (void)headers.set("x-real-ip", std::string(proxies->client_of(headers.get("x-forwarded-for").value_or(""))));
  }
  add_via(headers, request.version);
  set_request_id(headers, rules.request_id);
  if (http::asks_for_websocket(request)) headers.add_validated("upgrade", kWebSocket);
  return head;
}

http::ResponseHead returned_response(http::ResponseHead received, std::string_view request_id) {
  http::Headers& headers = received.headers;
  http::remove_hop_by_hop(headers);
  if (received.status == kSwitchingProtocols) headers.add_validated("upgrade", kWebSocket);
  // The gateway sets the id headers, overriding the upstream's.
  for (const std::string_view name : {"proxy-authenticate", "proxy-authentication-info", "x-trace-id"}) {
    headers.remove(name);
  }
  add_via(headers, received.version);
  set_request_id(headers, request_id);
  return received;
}

void make_location_relative(http::Headers& headers, std::string_view origin) {
  const std::string_view location = headers.get("location").value_or("");
  if (!http::internal::equals_ignoring_case(location.substr(0, origin.size()), origin)) return;
  std::string target(location.substr(origin.size()));
  if (target.empty() || target.starts_with('?') || target.starts_with('#')) target.insert(0, "/");
  // Browsers read a second slash or a backslash, even after a tab, as the start of another host.
  if (target.starts_with('/') && target.find_first_of("/\\\t", 1) != 1) (void)headers.set("location", target);
}

void rewrite_location(http::Headers& headers, const Route& route) {
  if (is_socket_url(route.url)) return make_location_relative(headers, fmt::format("http://{}", kSocketHost));
  if (!route.url.empty()) return make_location_relative(headers, route.url);
  const std::string_view location = headers.get("location").value_or("");
  for (const std::string_view start : {"http://", "https://", "//"}) {
    if (!http::internal::equals_ignoring_case(location.substr(0, start.size()), start)) continue;
    const std::string_view origin = location.substr(0, location.find_first_of("/?#", start.size()));
    const Result<http::Authority> server = http::Authority::parse(origin.substr(start.size()));
    if (server && http::internal::equals_ignoring_case(server->host, route.service))
      make_location_relative(headers, origin);
    return;
  }
}

bool is_forwarding_loop(const http::Headers& headers) {
  std::size_t hops = 0;
  for (const std::string_view value : headers.get_all("via")) {
    for (std::size_t at = value.find(kViaName); at != std::string_view::npos; at = value.find(kViaName, at + 1)) ++hops;
  }
  return hops >= kMaxViaHops;
}

bool is_grpc(const http::Headers& headers) {
  constexpr std::string_view kGrpc = "application/grpc";
  const std::string_view type = headers.get("content-type").value_or("");
  // "application/grpc-web" is another protocol, whose trailers are in the body.
  return type.starts_with(kGrpc) &&
         (type.size() == kGrpc.size() || type[kGrpc.size()] == '+' || type[kGrpc.size()] == ';');
}

}  // namespace skerry::platform::gateway
