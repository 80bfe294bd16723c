// SPDX-License-Identifier: Apache-2.0
//
// WebSocket (RFC 6455) server and client: two-way messages over one long-lived connection. A server route:
//
//   app.get("/chat", http::websocket([](http::WebSocket& socket) -> Task<> {
//     while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
//       co_await socket.send("you said " + message->data);
//     }
//   }));
//
// A client:
//
//   http::WebSocket socket = co_await http::WebSocket::connect("ws://127.0.0.1:8080/chat");
//   co_await socket.send("hello");
//
// `receive` returns nullopt once the WebSocket has closed for any reason, and `closed` reports the reason. Pings and
// dead peer detection are automatic. WebSockets only use HTTP/1.1; browsers open such a connection automatically.
//
// To push messages from elsewhere in the service, give each WebSocket a channel, and a task that forwards from it.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/http/internal/callable.h"
#include "skerry/http/message.h"
#include "skerry/http/proxy.h"
#include "skerry/http/websocket_options.h"
#include "skerry/net/tls.h"

namespace skerry::http {

class Client;
class Resolver;
namespace internal {
class WebSocketSession;
}

struct WebSocketClientOptions {
  /// Extra headers for the handshake request, such as cookies or credentials.
  Headers headers = {};
  /// The subprotocols to offer, in order of preference.
  std::vector<std::string> protocols = {};
  /// Used for "wss:". If null, the system's certificate authorities are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// Resolves the URL's host to addresses. If null, AuthorityResolver is used.
  std::shared_ptr<Resolver> resolver = nullptr;
  /// A proxy is always used through a CONNECT tunnel, even for "ws:".
  ProxyOptions proxies = {};
  /// The time allowed until the server's handshake response has arrived.
  std::chrono::milliseconds connect_timeout{10'000};
  WebSocketLimits limits = {};
};

/// One end of a WebSocket. Not thread-safe: use it on the worker that opened it, where any number of tasks may send
/// while one task receives. Movable. Destroying a client's WebSocket closes it with 1001.
class WebSocket {
 public:
  using Close = WebSocketClose;

  /// Connects to a "ws:" or "wss:" URL. Fails with the error for the HTTP status if the server rejects the upgrade,
  /// UNAVAILABLE if the server is unreachable, and DEADLINE_EXCEEDED after `connect_timeout`.
  static Task<WebSocket> connect(std::string url, WebSocketClientOptions options = {});

  /// Connects with the resolver, proxies and TLS settings of `client`, ignoring those in `options`. This lets
  /// ws://order/feed find a service in the registry.
  SKERRY_COPIES_ARGUMENTS static Task<WebSocket> connect(const Client& client, std::string url,
                                                         WebSocketClientOptions options = {});

  explicit WebSocket(std::shared_ptr<internal::WebSocketSession> session);
  WebSocket(WebSocket&&) noexcept;
  WebSocket& operator=(WebSocket&&) noexcept;
  ~WebSocket();

  /// Returns the next message, or nullopt once the WebSocket has closed. Applies backpressure to a peer that sends
  /// faster than messages are received.
  Task<std::optional<WebSocketMessage>> receive();
  /// Sends text, which must be valid UTF-8 or the peer closes the connection. Waits under backpressure, but not for
  /// delivery. Fails with UNAVAILABLE if the WebSocket is closed.
  Task<> send(std::string text);
  Task<> send_binary(std::string bytes);
  /// Closes the WebSocket and waits up to `close_timeout` for the peer's confirmation, dropping messages that arrive
  /// meanwhile. Fails with INVALID_ARGUMENT for a code that must not be sent.
  Task<> close(std::uint16_t code = websocket_close::kNormal, std::string reason = {});

  /// The close code and reason, or null while the WebSocket is open. Valid for the lifetime of this object.
  const Close* closed() const;
  /// The negotiated subprotocol, or empty. Valid for the lifetime of this object.
  const std::string& protocol() const;

 private:
  std::shared_ptr<internal::WebSocketSession> session_;
};

struct WebSocketServerOptions {
  /// Origins that may connect in addition to the service's own: "https://shop.example", or "*" for any. Browsers send
  /// cookies regardless of which page connects, so this is the only protection against cross-site WebSocket hijacking.
  /// Non-browser clients send no Origin and are accepted.
  std::vector<std::string> origins = {};
  /// The supported subprotocols, in order of preference. A client that offers none of them gets no subprotocol.
  std::vector<std::string> protocols = {};
  WebSocketLimits limits = {};
  /// How long a handler may keep running after the WebSocket closes or the client disconnects, before it is cancelled.
  std::chrono::milliseconds handler_grace{5'000};
};

/// Whether the request asks for a WebSocket upgrade.
bool asks_for_websocket(const Request& request);

/// Serves one WebSocket, given its handshake request. Called concurrently on all workers. When it returns, the
/// WebSocket is closed with 1000, or with 1011 after an error or panic.
using WebSocketHandler = std::function<Task<>(WebSocket&, Request)>;

/// Returns a route handler that upgrades requests to WebSockets. It responds with 426 to a request without an upgrade
/// and 403 to a disallowed origin. Middleware wraps the handshake request. Server shutdown closes sockets with 1001.
Handler websocket(WebSocketHandler handler, WebSocketServerOptions options = {});

namespace internal {
template <class F>
concept SocketOnlyHandler = std::is_invocable_r_v<Task<>, const F&, WebSocket&> && !MoveOnlyFunction<F>;
}

/// The overload for a handler that only takes the WebSocket.
template <internal::SocketOnlyHandler F>
Handler websocket(F handler, WebSocketServerOptions options = {}) {
  return websocket(
      WebSocketHandler([handler = std::move(handler)](WebSocket& socket, const Request&) { return handler(socket); }),
      std::move(options));
}

/// Reports at compile time why F cannot be used as a WebSocket handler.
template <class F>
  requires(!internal::SocketOnlyHandler<std::decay_t<F>> && !internal::StorableAs<F, WebSocketHandler>)
Handler websocket(F&&, const WebSocketServerOptions& = {}) {
  if constexpr (internal::MoveOnlyFunction<F>) {
    internal::reject_move_only<F>();
  } else {
    static_assert(internal::kIsAccepted<F>,
                  "invalid WebSocket handler: write [](http::WebSocket& socket) -> Task<> { ... }, "
                  "without 'mutable'; an http::Request parameter may follow");
  }
  std::unreachable();
}

}  // namespace skerry::http
