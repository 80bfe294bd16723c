// SPDX-License-Identifier: Apache-2.0
//
// A WebSocket client and server for testing against third-party implementations.
//
//   websocket_peer serve          says "listening on PORT" and ends with SIGTERM; /echo, /events and a page at /
//   websocket_peer call URL       says things to an echo, and fails when they do not come back
#include <fmt/format.h>

#include <csignal>
#include <cstdio>

#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"
#include "skerry/http/server_sent_events.h"
#include "skerry/http/websocket.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using http::WebSocketCompression;

Task<> echo(http::WebSocket& socket) {
  while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
    if (message->data == "end") co_await socket.close(4001, "as you wish");
    if (socket.closed() != nullptr) co_return;
    if (message->is_text) {
      co_await socket.send(message->data);
    } else {
      co_await socket.send_binary(message->data);
    }
  }
}

/// Sends three events, and the next three when the client reconnects.
Task<http::Response> count(http::Request request) {
  co_return http::event_stream(request, [](http::EventWriter events) -> Task<> {
    const int seen = events.last_event_id().empty() ? 0 : std::stoi(events.last_event_id());
    for (int i = seen + 1; i <= seen + 3; ++i) {
      const std::string id = std::to_string(i);
      co_await events.send({.data = fmt::format("event\n{}", i), .event = "count", .id = id, .retry = 1ms});
    }
  });
}

Task<http::Response> page(http::Request) {
  http::Response response = http::text("<!doctype html><link rel=icon href='data:,'><p>ready</p>");
  co_await response.headers.set("content-type", "text/html");
  co_return std::move(response);
}

Task<> serve(SignalSet* signals) {
  http::Routes routes;
  const http::WebSocketLimits limits{.compression = WebSocketCompression::kAcrossMessages};
  routes.get("/", &page);
  routes.get("/echo", http::websocket(echo, {.protocols = {"echo.v2", "echo.v1"}, .limits = limits}));
  routes.get("/echo-by-message", http::websocket(echo));
  routes.get("/events", &count);
  http::Server server(routes.handler());
  const net::Address address = co_await server.listen(co_await net::Address::from_ip("127.0.0.1", 0));
  fmt::print("listening on {}\n", address.port());
  std::fflush(stdout);
  (void)co_await signals->next();
  co_await server.stop(1s);
}

Task<> call(std::string url, WebSocketCompression compression) {
  http::WebSocket socket = co_await http::WebSocket::connect(url, {.limits = {.compression = compression}});
  std::string text = "grüße ";
  while (text.size() < 900'000) text += text;
  for (const std::size_t size : {0, 1, 8, 125, 126, 600, 65'536, 900'000}) {
    // Only sizes 0 and 1 are sent as text; longer prefixes could split a two-byte character.
    const http::WebSocketMessage sent{.data = text.substr(0, size), .is_text = size == 0 || size == 1};
    if (sent.is_text) {
      co_await socket.send(sent.data);
    } else {
      co_await socket.send_binary(sent.data);
    }
    const std::optional<http::WebSocketMessage> received = co_await socket.receive();
    if (received != sent) co_await Error::internal("{} bytes did not come back", size);
  }
  co_await socket.send(text);
  const std::optional<http::WebSocketMessage> received = co_await socket.receive();
  if (!received || received->data != text) co_await Error::internal("the text did not come back");
  co_await socket.close(4000, "enough");
  if (socket.closed()->code != 4000) co_await Error::internal("unexpected close code {}", socket.closed()->code);
}

Task<> call_all(std::string url) {
  for (const auto compression :
       {WebSocketCompression::kOff, WebSocketCompression::kEachMessage, WebSocketCompression::kAcrossMessages}) {
    co_await with_timeout(30s, call(url, compression));
  }
}

}  // namespace
}  // namespace skerry

int main(int argc, char** argv) {
  using namespace skerry;
  const std::string_view command = argc > 1 ? argv[1] : "";
  SKERRY_CHECK((command == "serve" && argc == 2) || (command == "call" && argc == 3), "expected serve, or call URL");
  SignalSet signals({SIGINT, SIGTERM});
  Runtime runtime({.workers = 2});
  const Result<> outcome = runtime.run([&] { return command == "serve" ? serve(&signals) : call_all(argv[2]); });
  if (!outcome) fmt::print(stderr, "{}\n", outcome.error().to_string());
  return outcome ? 0 : 1;
}
