// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client.h"

#include <array>

#include "skerry/async/go.h"
#include "skerry/async/timeout.h"
#include "skerry/http/client/upgrade.h"
#include "skerry/http/internal/client_span.h"
#include "skerry/http/resolver.h"
#include "skerry/http/transport/trace.h"
#include "skerry/http/uri.h"
#include "skerry/http/websocket.h"
#include "skerry/http/websocket/handshake.h"
#include "skerry/http/websocket/session.h"

namespace skerry::http {
namespace {

constexpr std::string_view kPlain = "ws:";
constexpr std::string_view kSecure = "wss:";
/// What is waited for at the end so that the peer takes the last bytes.
constexpr std::chrono::milliseconds kWriteTimeout{30'000};

/// A WebSocket's URL names what its opening request does by the scheme of HTTP.
Result<Uri> parse_url(std::string_view url) {
  if (url.starts_with(kPlain)) return Uri::parse("http:" + std::string(url.substr(kPlain.size())));
  if (url.starts_with(kSecure)) return Uri::parse("https:" + std::string(url.substr(kSecure.size())));
  return fail(Error::invalid_argument("the URL of a WebSocket begins with ws: or wss:"));
}

/// Within a span of the running task's trace, which the server goes on with.
Task<internal::UpgradeAnswer> ask_to_upgrade(RequestHead head, const WebSocketClientOptions* options) {
  internal::ClientSpan span(head);
  internal::inject_trace(head.headers);
  Result<internal::UpgradeAnswer> answer =
      co_await internal::request_upgrade(
          std::move(head),
          {.resolver = options->resolver.get(), .tls = options->tls.get(), .proxies = &options->proxies})
          .result();
  span.finish(answer ? nullptr : &answer.error(), answer ? answer->response.status : 0);
  co_return co_await std::move(answer);
}

Task<WebSocket> open(Uri url, WebSocketClientOptions options) {
  const std::string key = internal::random_opening_key();
  RequestHead head{.target = url.target(), .authority = url.authority(), .scheme = url.scheme};
  head.headers = std::move(options.headers);
  co_await internal::add_opening(head.headers, key, options);
  internal::UpgradeAnswer answer = co_await ask_to_upgrade(std::move(head), &options);
  internal::WebSocketAgreement agreement = co_await internal::read_answer(answer.response, key, options);
  auto connection = std::make_unique<internal::Connection>(std::move(answer.stream), kWriteTimeout);
  auto session = std::make_shared<internal::WebSocketSession>(
      *connection, internal::WebSocketSession::Setup{.is_server = false,
                                                     .limits = options.limits,
                                                     .deflate = agreement.deflate,
                                                     .protocol = std::move(agreement.protocol)});
  connection->set_protocol(session);
  if (!answer.first_bytes.empty()) session->on_bytes(answer.first_bytes);
  go_named(
      "WebSocket connection", [](std::unique_ptr<internal::Connection> running) -> Task<> { co_await running->run(); },
      std::move(connection));
  co_return WebSocket(std::move(session));
}

}  // namespace

Task<WebSocket> WebSocket::connect(std::string url, WebSocketClientOptions options) {
  const Uri parsed = co_await parse_url(url);
  const std::chrono::milliseconds limit = options.connect_timeout;
  co_return co_await with_timeout(limit, open(parsed, std::move(options)));
}

Task<WebSocket> WebSocket::connect(const Client& client, std::string url, WebSocketClientOptions options) {
  options.resolver = client.options().resolver;
  options.tls = client.options().tls;
  options.proxies = client.options().proxies;
  return connect(std::move(url), std::move(options));
}

}  // namespace skerry::http
