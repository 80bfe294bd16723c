// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/transport/upgrade.h"
#include "skerry/http/websocket.h"
#include "skerry/http/websocket/handshake.h"
#include "skerry/http/websocket/session.h"

namespace skerry::http {
namespace {

using internal::WebSocketSession;

struct Route {
  WebSocketHandler handler;
  WebSocketServerOptions options;
};

/// Ends some time after the WebSocket.
Task<> handler_limit(WebSocketSession* session, std::chrono::milliseconds grace) {
  co_await session->ended().wait();
  co_await sleep(grace);
}

class WebSocketUpgrade final : public internal::Upgrade {
 public:
  WebSocketUpgrade(std::shared_ptr<const Route> route, internal::WebSocketAgreement agreement, Request request)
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
    // The handler learns from the WebSocket that it is over, and may then finish what it does: it is not cancelled with
    // the connection.
    Task<> handling =
        race(route_->handler(socket, std::move(request_)), handler_limit(session.get(), route_->options.handler_grace));
    Result<> handled = co_await shielded(std::chrono::nanoseconds::max(), std::move(handling)).result();
    if (handled) code = websocket_close::kNormal;
    // A handler that cannot go on because the client has gone has not failed.
    if (!session->ended().is_set()) co_await std::move(handled);
  }

 private:
  const std::shared_ptr<const Route> route_;
  internal::WebSocketAgreement agreement_;
  Request request_;
};

Task<Response> open_websocket(std::shared_ptr<const Route> route, Request request) {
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

Handler websocket(WebSocketHandler handler, WebSocketServerOptions options) {
  auto route = std::make_shared<const Route>(Route{std::move(handler), std::move(options)});
  return [route](Request&& request) { return open_websocket(route, std::move(request)); };
}

}  // namespace skerry::http
