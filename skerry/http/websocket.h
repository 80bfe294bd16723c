// SPDX-License-Identifier: Apache-2.0
//
// WebSocket (RFC 6455), both ends: messages over one connection for as long as both like. A route that is one:
//
//   app.get("/chat", http::websocket([](http::WebSocket& socket) -> Task<> {
//     while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
//       co_await socket.send("you said " + message->data);
//     }
//   }));
//
// and who talks to it:
//
//   http::WebSocket socket = co_await http::WebSocket::connect("ws://127.0.0.1:8080/chat");
//   co_await socket.send("hello");
//
// The one thing to know: `receive` gives nothing when the WebSocket has ended, however it did, and `closed` says why.
// Pings are answered, and peers that are gone found out, without anybody's help. It is spoken over HTTP/1.1 alone; a
// browser opens such a connection for it by itself.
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
  /// Sent with the opening request: cookies, credentials.
  Headers headers = {};
  /// The subprotocols that are offered, the preferred first.
  std::vector<std::string> protocols = {};
  /// For "wss:". Null: the authorities of the system are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// From the host of the URL to addresses. Null: AuthorityResolver.
  std::shared_ptr<Resolver> resolver = nullptr;
  /// Each opens a tunnel (CONNECT), for "ws:" too.
  ProxyOptions proxies = {};
  /// For everything up to the server's answer.
  std::chrono::milliseconds connect_timeout{10'000};
  WebSocketLimits limits = {};
};

/// One end of a WebSocket. Belongs to the worker that it was opened on. Any number of tasks there may send, and one may
/// receive at the same time. Movable; a client's WebSocket that goes says goodbye (1001).
class WebSocket {
 public:
  using Close = WebSocketClose;

  /// Opens a WebSocket to a URL that begins with "ws:" or "wss:". Fails with the error of the status that the server
  /// answered instead, UNAVAILABLE when it cannot be reached, DEADLINE_EXCEEDED after `connect_timeout`.
  static Task<WebSocket> connect(std::string url, WebSocketClientOptions options = {});

  /// The same by what `client` knows: its resolver, so that ws://order/feed finds a service of the registry, its
  /// proxies and its trust. Those of the options do not count.
  static Task<WebSocket> connect(const Client& client, std::string url, WebSocketClientOptions options = {});

  explicit WebSocket(std::shared_ptr<internal::WebSocketSession> session);
  WebSocket(WebSocket&&) noexcept;
  WebSocket& operator=(WebSocket&&) noexcept;
  ~WebSocket();

  /// The next message; nullopt when there is none to come. A peer that sends faster than this is called is held back.
  Task<std::optional<WebSocketMessage>> receive();
  /// Sends text, which must be UTF-8: a peer ends the connection for anything else. Waits while the peer is slow, not
  /// until it has the message. UNAVAILABLE when the WebSocket is closed.
  Task<> send(std::string text);
  Task<> send_binary(std::string bytes);
  /// Ends the WebSocket and waits until the peer has agreed, at most `close_timeout`. What it sends meanwhile is
  /// dropped. INVALID_ARGUMENT for a code that may not be sent.
  Task<> close(std::uint16_t code = websocket_close::kNormal, std::string reason = {});

  /// Why the WebSocket has ended; null while it has not. Valid while the WebSocket lives.
  const Close* closed() const;
  /// The subprotocol that was agreed on; may be empty. Valid while the WebSocket lives.
  const std::string& protocol() const;

 private:
  std::shared_ptr<internal::WebSocketSession> session_;
};

struct WebSocketServerOptions {
  /// The sites whose pages may connect, beside that of the service itself: "https://shop.example", or "*" for all. A
  /// browser sends its cookies along whatever page asks it to connect, and nothing but this keeps strangers' pages out.
  /// Who is no browser does not say where it comes from and is let in.
  std::vector<std::string> origins = {};
  /// The subprotocols that are spoken, the preferred first. A client that offers others alone gets none.
  std::vector<std::string> protocols = {};
  WebSocketLimits limits = {};
  /// How long a handler may go on when its WebSocket has ended or its client has gone; then it is cancelled.
  std::chrono::milliseconds handler_grace{5'000};
};

/// Whether the request is to open a WebSocket, as a server has to read it.
bool asks_for_websocket(const Request& request);

/// Serves one WebSocket; the request is the one that opened it. Called on every worker at once. When it returns the
/// WebSocket is closed: with 1000, or with 1011 when it failed or panicked.
using WebSocketHandler = std::function<Task<>(WebSocket&, Request)>;

/// The handler of a route whose requests open a WebSocket. Others are answered: 426 for one that asks for none, 403 for
/// a page of another site. Middleware is around the opening request. When the server stops, clients are told (1001).
Handler websocket(WebSocketHandler handler, WebSocketServerOptions options = {});

namespace internal {
template <class F>
concept SocketOnlyHandler = std::is_invocable_r_v<Task<>, const F&, WebSocket&> && !MoveOnlyFunction<F>;
}

/// The same for a handler that takes the WebSocket alone.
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
