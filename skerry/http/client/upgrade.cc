// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/upgrade.h"

#include <array>

#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/http/client/proxy_tunnel.h"
#include "skerry/http/http1_parser.h"
#include "skerry/http/http1_serializer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/uri.h"
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::http::internal {
namespace {

constexpr std::size_t kReadBytes = 4096;

/// The proxy and TLS settings for the endpoints of one authority.
struct Way {
  const Proxy* proxy = nullptr;
  /// The host name to verify the certificate against; empty without TLS.
  std::string tls_host = {};
  net::TlsClient* tls = nullptr;
};

Result<Way> way_to(const RequestHead& head, const UpgradeRoute& route) {
  Way way{.tls = route.tls};
  const bool https = head.scheme == "https" || net::internal::ServiceTlsClient::encrypts(route.tls, head.authority);
  if (!https && route.proxies == nullptr) return way;
  const Result<Authority> server = Authority::parse(head.authority);
  if (!server) return fail(Error(server.error()));
  if (https) way.tls_host = server->host;
  if (route.proxies != nullptr) way.proxy = route.proxies->choose(https, *server);
  return way;
}

/// Connects, without TLS. A proxy cannot parse the upgraded protocol, so use a tunnel (RFC 6455 section 4.1).
Task<std::unique_ptr<net::Stream>> reach(net::HostPort address, const Proxy* proxy) {
  if (proxy == nullptr) co_return co_await net::connect(std::move(address));
  std::unique_ptr<net::Stream> stream = co_await net::connect(proxy->address);
  co_return co_await open_tunnel(std::move(stream), address.to_string(), proxy->authorization);
}

Task<std::unique_ptr<net::Stream>> connect_to(net::HostPort address, Way way) {
  const bool secure = !way.tls_host.empty();
  if (address.port == 0 && !address.is_unix()) address.port = default_port(secure ? "https" : "http");
  std::unique_ptr<net::Stream> stream = co_await reach(std::move(address), way.proxy);
  if (!secure) co_return std::move(stream);
  // HTTP/2 has a different upgrade mechanism, which few servers support.
  if (way.tls != nullptr) co_return co_await way.tls->connect(std::move(stream), std::move(way.tls_host), {"http/1.1"});
  const std::shared_ptr<net::TlsClient> system = net::TlsClient::with_system_authorities();
  co_return co_await system->connect(std::move(stream), std::move(way.tls_host), {"http/1.1"});
}

/// Tries the endpoints in turn, beginning at a random one.
Task<std::unique_ptr<net::Stream>> connect_to_one(const RequestHead* head, UpgradeRoute route) {
  const Way way = co_await way_to(*head, route);
  if (route.endpoint) {
    auto stream = co_await with_timeout(route.connect_timeout, connect_to(*route.endpoint, way)).result();
    if (stream) co_return *std::move(stream);
    co_return mark_retry_safe(
        Error::unavailable("cannot connect to {}: {}", route.endpoint->to_string(), stream.error().message())
            .as_server_fault()
            .caused_by(stream.error()));
  }
  AuthorityResolver names;
  // The proxy resolves names.
  Resolver* resolver = route.resolver != nullptr && way.proxy == nullptr ? route.resolver : &names;
  const Live<Endpoints> live = co_await resolver->resolve(head->authority);
  const std::shared_ptr<const Endpoints> endpoints = live.get();
  const std::size_t count = endpoints->size();
  Error last = Error::unavailable("there is no endpoint for {}", head->authority).as_server_fault();
  const std::size_t first = count == 0 ? 0 : random_below(count);
  for (std::size_t i = 0; i < count; ++i) {
    Task<std::unique_ptr<net::Stream>> connecting = connect_to((*endpoints)[(first + i) % count].address, way);
    if (i + 1 < count) connecting = with_timeout(route.connect_timeout, std::move(connecting));
    Result<std::unique_ptr<net::Stream>> stream = co_await std::move(connecting).result();
    if (stream) co_return *std::move(stream);
    last = std::move(stream).error();
  }
  co_return std::move(last);
}

}  // namespace

Task<UpgradeAnswer> request_upgrade(RequestHead head, UpgradeRoute route, std::string content) {
  UpgradeAnswer answer{.stream = co_await connect_to_one(&head, route)};
  std::string request;
  Http1RequestOptions options{.upgrade = true};
  if (!content.empty() || head.method == "POST") options.body = {Http1Body::Kind::kLength, content.size()};
  co_await write_request_head(request, head, options);
  request.append(content);
  co_await net::write_all(*answer.stream, request);
  ResponseParser parser({.max_body_bytes = kMaxRefusalBytes});
  parser.expect_response_to(head.method);
  std::array<char, kReadBytes> buffer;
  std::string body;
  while (true) {
    const Http1Step step = co_await parser.next(answer.first_bytes);
    if (step.event == Http1Event::kData) body.append(step.data);
    answer.first_bytes.erase(0, step.consumed);
    if (step.event == Http1Event::kHead) answer.response = Response(parser.take_head());
    if (step.event == Http1Event::kEnd) break;
    if (step.event != Http1Event::kNeedMore) continue;
    const std::size_t size = co_await net::read_some(*answer.stream, buffer);
    if (size == 0 && co_await parser.finish()) break;
    if (size == 0)
      co_return Error::unavailable("{} closed the connection before responding", head.authority).as_server_fault();
    answer.first_bytes.append(buffer.data(), size);
  }
  answer.response.body = Body(std::move(body));
  co_return std::move(answer);
}

}  // namespace skerry::http::internal
