// SPDX-License-Identifier: Apache-2.0
//
// How the gateway picks an instance. UpstreamClients holds the HTTP clients that do it, for each attempt of a request:
//
// 1. The route names a service, and GatewayOptions::resolver supplies its live instances (skerry/discovery/resolver.h).
// 2. GatewayOptions::balancer picks one. The skerry binary draws two instances at random and takes the one with fewer
// requests in flight for its weight, skipping unreachable and ejected instances (skerry/discovery/balancer.h).
// 3. If the connection fails, the client asks the balancer for another instance, up to `max_attempts`.
//
// A route with a URL uses DNS instead of the registry. A WebSocket bypasses the balancer: it tries the instances in
// turn, starting at a random one.
#pragma once

#include <memory>

#include "platform/gateway/forwarder_limits.h"
#include "platform/gateway/route_table.h"
#include "skerry/http/client.h"

namespace skerry::platform::gateway {

class UpstreamClients {
 public:
  /// If `tls` is null, services are called without encryption.
  UpstreamClients(const ForwarderLimits& limits, std::shared_ptr<http::Resolver> resolver,
                  std::shared_ptr<http::Balancer> balancer, std::shared_ptr<net::TlsClient> tls);

  /// Returns the client that balances requests over the route's upstream. Thread-safe.
  http::Client& for_route(const Route& route);

 private:
  http::Client http1_;
  http::Client http2_;
  /// For routes with a URL: these use DNS and the system's certificate authorities, and send no client certificate.
  http::Client url_http1_;
  http::Client url_http2_;
};

}  // namespace skerry::platform::gateway
