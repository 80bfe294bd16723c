// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket.h"

#include <array>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/http/client.h"
#include "skerry/http/client/upgrade.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_span.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/internal/refused_calls.h"
#include "skerry/http/resolver.h"
#include "skerry/http/transport/trace.h"
#include "skerry/http/transport/upgrade.h"
#include "skerry/http/uri.h"
#include "skerry/http/websocket/handshake.h"
#include "skerry/http/websocket/session.h"

namespace skerry::http {

using internal::WebSocketOpcode;
using internal::WebSocketSession;

namespace {

constexpr std::string_view kPlain = "ws:";
constexpr std::string_view kSecure = "wss:";
/// The write timeout of a client's connection.
constexpr std::chrono::milliseconds kWriteTimeout{30'000};

/// Converts a WebSocket URL to the HTTP URI of its handshake request.
Result<Uri> parse_url(std::string_view url) {
  Result<Uri> uri = fail(Error::invalid_argument("a WebSocket URL must start with ws: or wss:"));
  if (url.starts_with(kPlain)) uri = Uri::parse("http:" + std::string(url.substr(kPlain.size())));
  if (url.starts_with(kSecure)) uri = Uri::parse("https:" + std::string(url.substr(kSecure.size())));
  if (!uri) return fail(std::move(uri).error().as_server_fault());
  return uri;
}

/// Sends the handshake in a client span and propagates the trace to the server.
Task<internal::UpgradeAnswer> ask_to_upgrade(RequestHead head, const WebSocketClientOptions* options) {
  internal::ClientSpan span(head);
  internal::inject_trace(head.headers, head.authority);
  Result<internal::UpgradeAnswer> answer =
      co_await internal::request_upgrade(
          std::move(head),
          {.resolver = options->resolver.get(), .tls = options->tls.get(), .proxies = &options->proxies})
          .result();
  span.finish(answer ? nullptr : &answer.error(), answer ? answer->response.status : 0);
  co_return co_await std::move(answer);
}

Task<WebSocket> open_client_socket(Uri url, WebSocketClientOptions options) {
  const std::string key = internal::random_opening_key();
  RequestHead head{.target = url.target(), .authority = url.authority(), .scheme = url.scheme};
  head.headers = std::move(options.headers);
  co_await internal::add_opening(head.headers, key, options);
  internal::UpgradeAnswer answer = co_await ask_to_upgrade(std::move(head), &options);
  internal::RefusedCalls::note(answer.response.status);
  Result<internal::WebSocketAgreement> agreed = internal::read_answer(answer.response, key, options);
  if (!agreed && internal::SystemBoundary::is_outside(url.authority())) {
    co_return internal::as_outside_error(std::move(agreed).error(), url.authority());
  }
  internal::WebSocketAgreement agreement = co_await std::move(agreed);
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

struct WebSocketRoute {
  WebSocketHandler handler;
  WebSocketServerOptions options;
};

/// Finishes `grace` after the WebSocket closes.
Task<> handler_limit(WebSocketSession* session, std::chrono::milliseconds grace) {
  co_await session->ended().wait();
  co_await sleep(grace);
}

class WebSocketUpgrade final : public internal::Upgrade {
 public:
  WebSocketUpgrade(std::shared_ptr<const WebSocketRoute> route, internal::WebSocketAgreement agreement, Request request)
      : route_(std::move(route)), agreement_(std::move(agreement)), request_(std::move(request)) {}

  Task<> run(internal::Connection& connection, std::string first_bytes) override {
    auto session = std::make_shared<WebSocketSession>(
        connection, WebSocketSession::Setup{.limits = route_->options.limits,
                                            .deflate = agreement_.deflate,
                                            .protocol = std::move(agreement_.protocol)});
    connection.set_protocol(session);
    if (!first_bytes.empty()) session->on_bytes(first_bytes);
    WebSocket socket(session);
    std::uint16_t code = websocket_close::kInternalError;
    const Defer goodbye([&] { session->begin_close({.code = code}); });
    // The handler is not cancelled with the connection: it sees the WebSocket close and may finish its work.
    Task<> handling =
        race(route_->handler(socket, std::move(request_)), handler_limit(session.get(), route_->options.handler_grace));
    Result<> handled = co_await shielded(std::chrono::nanoseconds::max(), std::move(handling)).result();
    if (handled) code = websocket_close::kNormal;
    // A handler's error is ignored if the WebSocket had already closed.
    if (!session->ended().is_set()) co_await std::move(handled);
  }

 private:
  const std::shared_ptr<const WebSocketRoute> route_;
  internal::WebSocketAgreement agreement_;
  Request request_;
};

Task<Response> open_websocket(std::shared_ptr<const WebSocketRoute> route, Request request) {
  Result<internal::WebSocketAgreement> agreement = internal::read_opening(request, route->options);
  if (!agreement) {
    if (status_of(agreement.error()) != 426) co_return std::move(agreement).error();
    Response refusal = error_response(agreement.error());
    refusal.headers.add_validated("upgrade", "websocket");
    refusal.headers.add_validated("sec-websocket-version", "13");
    co_return std::move(refusal);
  }
  Response response(101);
  response.headers = internal::answer_opening(request, *agreement);
  response.upgrade = std::make_shared<WebSocketUpgrade>(std::move(route), *std::move(agreement), std::move(request));
  co_return std::move(response);
}

}  // namespace

WebSocket::WebSocket(std::shared_ptr<internal::WebSocketSession> session) : session_(std::move(session)) {}
WebSocket::WebSocket(WebSocket&&) noexcept = default;
WebSocket& WebSocket::operator=(WebSocket&& other) noexcept {
  std::swap(session_, other.session_);
  return *this;
}
WebSocket::~WebSocket() {
  if (session_) session_->begin_close({.code = websocket_close::kGoingAway});
}

Task<std::optional<WebSocketMessage>> WebSocket::receive() { return session_->receive(); }
Task<> WebSocket::send(std::string text) { return session_->send(WebSocketOpcode::kText, std::move(text)); }
Task<> WebSocket::send_binary(std::string bytes) { return session_->send(WebSocketOpcode::kBinary, std::move(bytes)); }

Task<> WebSocket::close(std::uint16_t code, std::string reason) {
  if (code != websocket_close::kNoCode && !internal::is_close_code(code)) {
    co_await Error::invalid_argument("invalid WebSocket close code {}", code);
  }
  session_->begin_close({code, std::move(reason)});
  co_await session_->ended().wait();
}

const WebSocketClose* WebSocket::closed() const { return session_->closed(); }
const std::string& WebSocket::protocol() const { return session_->protocol(); }

Task<WebSocket> WebSocket::connect(std::string url, WebSocketClientOptions options) {
  const Uri parsed = co_await parse_url(url);
  const std::chrono::milliseconds limit = options.connect_timeout;
  co_return co_await with_timeout(limit, open_client_socket(parsed, std::move(options)));
}

Task<WebSocket> WebSocket::connect(const Client& client, std::string url, WebSocketClientOptions options) {
  options.resolver = client.options().resolver;
  options.tls = client.options().tls;
  options.proxies = client.options().proxies;
  return connect(std::move(url), std::move(options));
}

Handler websocket(WebSocketHandler handler, WebSocketServerOptions options) {
  auto route = std::make_shared<const WebSocketRoute>(WebSocketRoute{std::move(handler), std::move(options)});
  return [route](Request&& request) { return open_websocket(route, std::move(request)); };
}

}  // namespace skerry::http
