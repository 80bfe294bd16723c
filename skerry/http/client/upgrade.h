// SPDX-License-Identifier: Apache-2.0
//
// The client side of a protocol upgrade (RFC 9110 section 7.8). Opens a dedicated connection, sends one request and
// reads the response headers. After a 101, the caller takes over the connection.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "skerry/async/task.h"
#include "skerry/http/message.h"
#include "skerry/http/proxy.h"
#include "skerry/http/resolver.h"
#include "skerry/net/stream.h"
#include "skerry/net/tls.h"

namespace skerry::http::internal {

/// How to get to who answers. What is null stands for nothing special: names are looked up in the DNS, the system's
/// authorities trusted, no proxy is used. All of it must stay until the task has ended.
struct UpgradeRoute {
  Resolver* resolver = nullptr;
  net::TlsClient* tls = nullptr;
  const ProxyOptions* proxies = nullptr;
  /// For the connection to an endpoint, TLS included, before the next one is tried. The last one has the caller's time.
  std::chrono::milliseconds connect_timeout{3'000};
};

/// The largest body of an answer that refuses an upgrade, in bytes.
inline constexpr std::size_t kMaxRefusalBytes = std::size_t{64} * 1024;

struct UpgradeAnswer {
  /// Complete, with its body.
  Response response;
  /// Behind the response, but for `first_bytes`.
  std::unique_ptr<net::Stream> stream;
  std::string first_bytes;
};

/// Connects to one of the endpoints of the request's authority, over TLS where its scheme is https and through a tunnel
/// where there is a proxy, and asks for what its Upgrade field says. Any status is a success. UNAVAILABLE when no
/// endpoint can be reached.
Task<UpgradeAnswer> request_upgrade(RequestHead head, UpgradeRoute route);

}  // namespace skerry::http::internal
