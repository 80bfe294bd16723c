// SPDX-License-Identifier: Apache-2.0
//
// Rewrites the headers of forwarded messages (RFC 9110 section 7.6): removes hop-by-hop headers, adds Via, and reports
// the client's address, scheme and host in X-Forwarded-For, -Proto and -Host. Incoming values of these headers are
// kept, because note_arrival() has removed the untrusted ones. Pure functions.
//
//   http::RequestHead head = forwarded_request(request, *route, {.request_id = id});
//   http::ResponseHead head = returned_response(std::move(received), id);
#pragma once

#include <string>
#include <string_view>

#include "platform/gateway/route_table.h"
#include "platform/gateway/trusted_proxies.h"
#include "skerry/http/message.h"

namespace skerry::platform::gateway {

/// The request id header, in both requests and responses.
inline constexpr std::string_view kRequestIdField = "x-request-id";
/// Maximum length of a client-supplied id, in bytes.
inline constexpr std::size_t kMaxRequestIdBytes = 128;
/// The gateway's name in Via.
inline constexpr std::string_view kViaName = "skerry";
/// This many Via entries with the gateway's name indicate a forwarding loop.
inline constexpr std::size_t kMaxViaHops = 8;

/// Returns the client-supplied id if it consists of 1 to kMaxRequestIdBytes letters, digits and characters from
/// "-._~:/+=@". Otherwise generates a new one.
std::string request_id(const http::Headers& headers);

struct ForwardedRules {
  std::string_view request_id;
  /// If not null, the client behind these proxies is named in X-Real-IP.
  const TrustedProxies* trusted_proxies = nullptr;
};

/// The head that the service is sent. Its authority is the service's name, the URL's, or with `preserve_host` the
/// client's; the target is unchanged. It asks for a WebSocket where the request does.
http::RequestHead forwarded_request(const http::Request& request, const Route& route, ForwardedRules rules);

/// Builds the response head to send to the client.
http::ResponseHead returned_response(http::ResponseHead received, std::string_view request_id);

/// Makes a Location header relative if it points at `origin`, such as "http://host:port".
void make_location_relative(http::Headers& headers, std::string_view origin);

/// Makes a Location header that points at the route's URL or service relative, so that the client stays on the gateway.
void rewrite_location(http::Headers& headers, const Route& route);

/// Whether the request has been through kMaxViaHops gateways.
bool is_forwarding_loop(const http::Headers& headers);

/// Whether the request is a gRPC call, by its content type.
bool is_grpc(const http::Headers& headers);

}  // namespace skerry::platform::gateway
