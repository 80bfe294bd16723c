// SPDX-License-Identifier: Apache-2.0
//
// Proxies an upgrade request, such as a WebSocket handshake, for a gateway. The tunnel forwards the request upstream
// and, if the upstream accepts, relays bytes in both directions without inspecting them:
//
//   co_return co_await http::open_tunnel(std::move(head), {.resolver = resolver, .tls = tls});
//
// Each side is read only as fast as the other side accepts data. By default, the tunnel closes when either side does.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "skerry/http/message.h"
#include "skerry/http/resolver.h"
#include "skerry/net/tls.h"

namespace skerry::http {

struct TunnelOptions {
  /// Resolves the request's authority to endpoints. Must not be null unless `endpoint` is set.
  std::shared_ptr<Resolver> resolver;
  /// Used if the request's scheme is https.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// The time allowed for connecting to one instance before trying the next.
  std::chrono::milliseconds connect_timeout{3'000};
  /// The idle timeout: the tunnel closes after this long without data in either direction.
  std::chrono::milliseconds max_silence{300'000};
  /// An object to keep alive until the tunnel closes.
  std::shared_ptr<const void> keep = nullptr;
  /// For callers that pick their own endpoint. A failure to connect to it within `connect_timeout` is retry-safe (see
  /// is_retry_safe).
  std::optional<net::HostPort> endpoint = std::nullopt;
  /// The body of the request.
  std::string body = {};
  /// For protocols in which the end of the connection has a meaning. When one side has sent everything, the other may
  /// go on sending; any other end resets both. A side may also pause its reading for `max_silence`.
  bool is_transparent = false;
};

/// Sends the request, which has an Upgrade header, upstream and returns the response for an HTTP/1.1 handler to return:
/// a 101 with the tunnel attached, or any other response. Fails with UNAVAILABLE if no endpoint is reachable.
Task<Response> open_tunnel(RequestHead head, TunnelOptions options);

}  // namespace skerry::http
