// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/upstream_clients.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace skerry::platform::gateway {
namespace {

/// An upstream connection with active requests is pinged after this much silence. gRPC servers close connections that
/// ping more often than every five minutes (gRFC A8).
constexpr std::chrono::milliseconds kUpstreamKeepalive{330'000};
/// The flow-control window per response, which is also how much the gateway buffers for a slow client.
constexpr std::uint32_t kUpstreamWindowBytes = 128 * 1024;
/// No registry announces that the server of a URL is back, so the gateway tries to reconnect at least this often.
constexpr std::chrono::seconds kMaxUrlReconnectDelay{1};

/// Offers only HTTP/1.1 by ALPN, so that a route's protocol also holds over TLS.
class Http1TlsClient final : public net::TlsClient {
 public:
  explicit Http1TlsClient(std::shared_ptr<net::TlsClient> tls) : tls_(std::move(tls)) {}

  Task<std::unique_ptr<net::Stream>> connect(std::unique_ptr<net::Stream> stream, std::string host,
                                             std::vector<std::string> protocols) override {
    protocols = {"http/1.1"};
    return tls_->connect(std::move(stream), std::move(host), std::move(protocols));
  }
  Result<> update(net::TlsClientOptions options) override { return tls_->update(std::move(options)); }

 private:
  const std::shared_ptr<net::TlsClient> tls_;
};

http::ClientOptions client_options(const ForwarderLimits& limits, http::Protocol protocol,
                                   std::shared_ptr<http::Resolver> resolver, std::shared_ptr<http::Balancer> balancer,
                                   std::shared_ptr<net::TlsClient> tls) {
  http::ClientOptions options;
  options.protocol = protocol;
  if (tls && protocol == http::Protocol::kHttp1) tls = std::make_shared<Http1TlsClient>(std::move(tls));
  options.tls = std::move(tls);
  options.resolver = std::move(resolver);
  options.balancer = std::move(balancer);
  options.max_connections_per_endpoint = limits.max_connections_per_endpoint;
  options.connect_timeout = limits.connect_timeout;
  options.keepalive_interval = kUpstreamKeepalive;
  options.http2.stream_window_bytes = kUpstreamWindowBytes;
  options.max_attempts = limits.max_attempts;
  return options;
}

http::ClientOptions url_client_options(const ForwarderLimits& limits, http::Protocol protocol) {
  http::ClientOptions options = client_options(limits, protocol, std::make_shared<http::AuthorityResolver>(), nullptr,
                                               net::TlsClient::with_system_authorities());
  options.max_connections_per_endpoint = limits.max_connections_per_url;
  options.backoff.max = kMaxUrlReconnectDelay;
  return options;
}

}  // namespace

UpstreamClients::UpstreamClients(const ForwarderLimits& limits, std::shared_ptr<http::Resolver> resolver,
                                 std::shared_ptr<http::Balancer> balancer, std::shared_ptr<net::TlsClient> tls)
    : http1_(client_options(limits, http::Protocol::kHttp1, resolver, balancer, tls)),
      http2_(client_options(limits, http::Protocol::kHttp2, std::move(resolver), std::move(balancer), std::move(tls))),
      url_http1_(url_client_options(limits, http::Protocol::kHttp1)),
      url_http2_(url_client_options(limits, http::Protocol::kHttp2)) {}

http::Client& UpstreamClients::for_route(const Route& route) {
  if (route.protocol == http::Protocol::kHttp1) return route.url.empty() ? http1_ : url_http1_;
  return route.url.empty() ? http2_ : url_http2_;
}

}  // namespace skerry::platform::gateway
