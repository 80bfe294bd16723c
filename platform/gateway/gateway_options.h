// SPDX-License-Identifier: Apache-2.0
//
// GatewayOptions is one configuration of a gateway: what a file can set (settings.h), and what the process supplies.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/gateway/forwarder_limits.h"
#include "platform/gateway/route.h"
#include "platform/gateway/trusted_proxies.h"
#include "skerry/http/resolver.h"
#include "skerry/http/server.h"

namespace skerry::etcd {
class Client;
}

namespace skerry::platform::gateway {

struct GatewayOptions {
  std::vector<Route> routes;
  /// Maps a service name to its instances. Required.
  std::shared_ptr<http::Resolver> resolver;
  /// Picks the instance for each request (see load_balancing/). Defaults to http::PowerOfTwoBalancer.
  std::shared_ptr<http::Balancer> balancer = nullptr;
  /// If set, services are called over TLS and verified by service name. If null, calls are unencrypted.
  std::shared_ptr<net::TlsClient> upstream_tls = nullptr;
  ForwarderLimits limits = {};
  /// The limits of the client-facing server. A body over max_body_bytes is rejected with 413.
  http::ServerOptions server = {};
  /// Serves GET /openapi.json by fetching every service's OpenAPI document and merging the parts that the routes
  /// expose. A route that names this path takes precedence.
  bool openapi = false;
  /// The peers that may send `trusted_headers`. With any, services find the client's address in X-Real-IP.
  TrustedProxies trusted_proxies = {};
  /// For features that keep data in the registry. May be null.
  std::shared_ptr<skerry::etcd::Client> registry = nullptr;
  Sections settings = {};
  /// The only headers in which a trusted proxy may describe a request, in lower case. If X-Forwarded-Host is among
  /// them, it replaces Host.
  std::vector<std::string> trusted_headers = {"x-forwarded-for", "x-forwarded-proto"};

  void declare(Fields& fields);
};

}  // namespace skerry::platform::gateway
