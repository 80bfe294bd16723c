// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/upstream_client.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "platform/gateway/forwarder_limits.h"
#include "skerry/http/internal/fixed_name_tls_client.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// An upstream connection with active requests is pinged after this much silence. gRPC servers close connections that
/// ping more often than every five minutes (gRFC A8).
constexpr std::chrono::milliseconds kUpstreamKeepalive{330'000};
/// Over HTTP/1.1, a server pauses an upload by not reading. The route's idle timeout is to decide how long it may.
constexpr std::chrono::hours kLongestUploadPause{24};
/// The flow-control window per response, which is also how much the gateway buffers for a slow client.
constexpr std::uint32_t kUpstreamWindowBytes = 128 * 1024;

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

}  // namespace

http::ClientOptions upstream_client_options(const UpstreamOptions& upstream) {
  // Without TLS of its own, an upstream still has it for the instances with a secure port.
  http::ClientOptions options{.protocol = upstream.protocol,
                              .tls = upstream.tls ? upstream.tls : net::TlsClient::with_system_authorities()};
  if (upstream.protocol == http::Protocol::kHttp1) options.tls = std::make_shared<Http1TlsClient>(options.tls);
  // With preserve_host, a request's authority is the client's choice.
  if (const Result<http::Authority> server = http::Authority::parse(upstream.authority)) {
    options.tls =
        std::make_shared<http::internal::FixedNameTlsClient>(std::move(options.tls), upstream.tls ? server->host : "");
  }
  options.max_waiting_requests = upstream.max_waiting_requests;
  options.http1.max_head_bytes = upstream.max_response_header_bytes;
  options.http2.max_header_list_bytes = http2_header_list_bytes(upstream.max_response_header_bytes);
  options.max_connections_per_endpoint = upstream.max_connections;
  options.connect_timeout = upstream.connect_timeout;
  options.idle_timeout = upstream.settings.idle_timeout.value_or(options.idle_timeout);
  if (upstream.protocol == http::Protocol::kHttp1) options.write_timeout = kLongestUploadPause;
  options.backoff.max = kMaxReconnectDelay;
  options.keepalive_interval = kUpstreamKeepalive;
  options.http2.stream_window_bytes = kUpstreamWindowBytes;
  return options;
}

}  // namespace skerry::platform::gateway
