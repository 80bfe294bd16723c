// SPDX-License-Identifier: Apache-2.0
//
// The client side of a protocol upgrade (RFC 9110 section 7.8). Opens a dedicated connection, sends one request and
// reads the response headers. After a 101, the caller takes over the connection.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/task.h"
#include "skerry/http/message.h"
#include "skerry/http/proxy.h"
#include "skerry/http/resolver.h"
#include "skerry/net/stream.h"
#include "skerry/net/tls.h"

namespace skerry::http::internal {

/// How to reach the server. Null members select the defaults: DNS lookup, the system's CAs and no proxy. All referenced
/// objects must outlive the task.
struct UpgradeRoute {
  Resolver* resolver = nullptr;
  net::TlsClient* tls = nullptr;
  const ProxyOptions* proxies = nullptr;
  /// The connect timeout per endpoint, including TLS. The last endpoint uses the caller's deadline.
  std::chrono::milliseconds connect_timeout{3'000};
  /// See TunnelOptions::endpoint.
  std::optional<net::HostPort> endpoint = std::nullopt;
};

/// The maximum body size of a response that rejects an upgrade, in bytes.
inline constexpr std::size_t kMaxRefusalBytes = std::size_t{64} * 1024;

struct UpgradeAnswer {
  /// Complete, with its body.
  Response response;
  /// Positioned after the response and `first_bytes`.
  std::unique_ptr<net::Stream> stream;
  std::string first_bytes;
};

/// Connects to an endpoint of the request's authority, using TLS for https and a tunnel if there is a proxy, and
/// requests the protocol in the Upgrade header. Succeeds for any response status. Fails with UNAVAILABLE if no endpoint
/// is reachable.
Task<UpgradeAnswer> request_upgrade(RequestHead head, UpgradeRoute route, std::string content = {});

}  // namespace skerry::http::internal
