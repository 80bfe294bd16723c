// SPDX-License-Identifier: Apache-2.0
//
// Server and client, over loopback sockets.
#include "skerry/http/websocket.h"

#include <gtest/gtest.h>

#include "skerry/async/panic.h"
#include "skerry/async/scope.h"
#include "skerry/base/defer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/routes.h"
#include "skerry/http/testing/simulated.h"
#include "skerry/http/testing/socket.h"
#include "skerry/http/testing/websocket.h"
#include "skerry/sim/simulation.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

std::string ws(const Served& served) { return "ws://" + served.address.to_string() + "/"; }

Task<> echo(WebSocket& socket) {
  while (std::optional<WebSocketMessage> message = co_await socket.receive()) {
    if (message->is_text) {
      co_await socket.send(std::move(message->data));
    } else {
      co_await socket.send_binary(std::move(message->data));
    }
  }
}

/// Returns the close code that the client receives.
Task<int> end_code(WebSocket& socket) {
  while (co_await socket.receive()) {
  }
  co_return socket.closed()->code;
}

class WebSocketMessages : public ::testing::TestWithParam<WebSocketCompression> {};
INSTANTIATE_TEST_SUITE_P(Compression, WebSocketMessages,
                         ::testing::Values(WebSocketCompression::kOff, WebSocketCompression::kEachMessage,
                                           WebSocketCompression::kAcrossMessages));

TEST_P(WebSocketMessages, round_trip_unchanged) {
  const WebSocketLimits limits{.compression = GetParam()};
  run_served(websocket(echo, {.limits = limits}), [&](Served served) -> Task<> {
    WebSocket socket = co_await WebSocket::connect(ws(served), {.limits = limits});
    std::string pattern;
    for (const std::size_t size : {0, 5, 200, 300, 70'000, 1'000'000}) {
      while (pattern.size() < size) pattern.append(std::to_string(pattern.size() * 7919));
      const WebSocketMessage sent{.data = pattern.substr(0, size), .is_text = size % 200 != 0};
      if (sent.is_text) {
        co_await socket.send(sent.data);
      } else {
        co_await socket.send_binary(sent.data);
      }
      const std::optional<WebSocketMessage> received = co_await socket.receive();
      EXPECT_TRUE(received == sent) << size;
    }
    co_await socket.close(4321, "enough");
    EXPECT_EQ(socket.closed()->code, 4321);
  });
}

TEST(WebSocket, many_messages_keep_their_order) {
  run_served(websocket(echo), [](Served served) -> Task<> {
    WebSocket socket = co_await WebSocket::connect(ws(served));
    constexpr int kCount = 20'000;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        for (int i = 0; i < kCount; ++i) co_await socket.send(std::to_string(i));
      });
      for (int i = 0; i < kCount; ++i) {
        const std::optional<WebSocketMessage> message = co_await socket.receive();
        if (!message || message->data != std::to_string(i)) co_await Error::internal("lost {}", i);
      }
    });
  });
}

TEST(WebSocket, server_receives_close_reason) {
  WebSocketClose seen;
  const Handler handler = websocket([&seen](WebSocket& socket) -> Task<> {
    while (co_await socket.receive()) {
    }
    seen = *socket.closed();
  });
  run_served(handler, [&](Served served) -> Task<> {
    WebSocket socket = co_await WebSocket::connect(ws(served));
    const std::string reason(200, 'r');
    co_await socket.close(4000, reason);
    co_await eventually([&] { return seen.code == 4000; });
    EXPECT_EQ(seen.reason, reason.substr(0, WebSocketClose::kMaxReasonBytes));
    EXPECT_EQ((co_await socket.close(1006).result()).error().code(), Code::kInvalidArgument);
    const Result<> sent = co_await socket.send("late").result();
    EXPECT_EQ(sent.error().code(), Code::kUnavailable);
  });
}

TEST(WebSocket, ends_with_its_handler) {
  const Handler handler = websocket([](WebSocket& socket, Request request) -> Task<> {
    if (request.path() == "/fails") co_await Error::not_found("nothing here");
    if (request.path() == "/panics") panic("a bug");
    co_await socket.send("done");
  });
  run_served(handler, [](Served served) -> Task<> {
    const auto code_of = [](std::string url) -> Task<int> {
      WebSocket socket = co_await WebSocket::connect(std::move(url));
      co_return co_await end_code(socket);
    };
    EXPECT_EQ(co_await code_of(ws(served)), 1000);
    EXPECT_EQ(co_await code_of(ws(served) + "fails"), 1011);
    EXPECT_EQ(co_await code_of(ws(served) + "panics"), 1011);
    EXPECT_EQ(served.server.counters().panics, 1U);
  });
}

TEST(WebSocket, middleware_sees_the_opening_request) {
  Routes routes;
  routes.use([](Request request, Next next) -> Task<Response> {
    if (request.headers.get("x-api-key") != "secret") co_return Error::unauthenticated("no valid x-api-key");
    co_return co_await next(std::move(request));
  });
  routes.get("/rooms/{room}", websocket([](WebSocket& socket, Request request) -> Task<> {
               co_await socket.send(request.param("room"));
             }));
  run_served(routes.handler(), [](Served served) -> Task<> {
    const Result<WebSocket> refused = co_await WebSocket::connect(ws(served) + "rooms/7").result();
    EXPECT_EQ(refused.error().code(), Code::kUnauthenticated);
    WebSocketClientOptions options;
    co_await options.headers.add("x-api-key", "secret");
    WebSocket socket = co_await WebSocket::connect(ws(served) + "rooms/7", options);
    const std::optional<WebSocketMessage> message = co_await socket.receive();
    EXPECT_EQ(message->data, "7");
  });
}

/// Returns the handshake status for this origin.
Task<int> status_for(std::string url, std::string origin, std::string forwarded_host = "") {
  WebSocketClientOptions options;
  co_await options.headers.add("origin", origin);
  if (!forwarded_host.empty()) co_await options.headers.add("x-forwarded-host", forwarded_host);
  const Result<WebSocket> opened = co_await WebSocket::connect(std::move(url), options).result();
  co_return opened ? 101 : status_of(opened.error());
}

TEST(WebSocket, rejects_cross_origin_connections) {
  const auto handler = websocket(echo, {.origins = {"https://friend.example"}});
  run_served(handler, [](Served served) -> Task<> {
    const std::string url = ws(served);
    EXPECT_EQ(co_await status_for(url, "http://" + served.address.to_string()), 101);
    EXPECT_EQ(co_await status_for(url, "https://friend.example"), 101);
    EXPECT_EQ(co_await status_for(url, "https://shop.example", "shop.example"), 101);
    EXPECT_EQ(co_await status_for(url, "http://127.0.0.1"), 403) << "another port is another site";
    EXPECT_EQ(co_await status_for(url, "https://friend.example.org"), 403);
    EXPECT_EQ(co_await status_for(url, "null"), 403);
  });
}

TEST(WebSocket, both_ends_agree_on_a_subprotocol) {
  run_served(websocket(echo, {.protocols = {"v2", "v1"}}), [](Served served) -> Task<> {
    WebSocket both = co_await WebSocket::connect(ws(served), {.protocols = {"v1", "v2"}});
    EXPECT_EQ(both.protocol(), "v2");
    WebSocket none = co_await WebSocket::connect(ws(served), {.protocols = {"v3"}});
    EXPECT_EQ(none.protocol(), "");
  });
}

TEST(WebSocket, an_ordinary_request_is_told_to_upgrade) {
  run_served(websocket(echo), [](Served served) -> Task<> {
    for (const Protocol protocol : {Protocol::kHttp1, Protocol::kHttp2}) {
      Client client({.protocol = protocol});
      const Response response = co_await client.get(served.url("/"));
      EXPECT_EQ(response.status, 426);
      EXPECT_EQ(response.headers.get("sec-websocket-version"), "13");
    }
  });
}

TEST(WebSocket, notifies_clients_of_shutdown) {
  bool cleaned_up = false;
  const Handler handler = websocket([&cleaned_up](WebSocket& socket) -> Task<> {
    while (co_await socket.receive()) {
    }
    cleaned_up = true;
  });
  run_served(handler, [&](Served served) -> Task<> {
    WebSocket socket = co_await WebSocket::connect(ws(served));
    co_await served.server.stop(20s);
    EXPECT_EQ(co_await end_code(socket), 1001);
    EXPECT_TRUE(cleaned_up);
  });
}

TEST(WebSocket, a_handler_outlives_a_broken_connection_to_clean_up) {
  bool entered = false;
  int code = 0;
  const Handler handler = websocket([&](WebSocket& socket) -> Task<> {
    entered = true;
    while (co_await socket.receive()) {
    }
    co_await sleep(1ms);
    code = socket.closed()->code;
  });
  run_served(handler, [&](Served served) -> Task<> {
    std::unique_ptr<RawConnection> raw = co_await open_websocket(served.address);
    co_await eventually([&] { return entered; });
    raw.reset();
    co_await eventually([&] { return code != 0; });
    EXPECT_EQ(code, websocket_close::kBroken);
  });
}

TEST(WebSocket, non_reading_handler_ends_on_client_disconnect) {
  bool ended = false;
  const Handler handler = websocket(
      [&ended](WebSocket&) -> Task<> {
        const Defer leave([&ended] { ended = true; });
        co_await Event().wait();
      },
      {.limits = {.keepalive_interval = 5ms}, .handler_grace = 5ms});
  simulate_served(handler, [&](Served served) -> Task<> {
    {
      // Send several messages, so that EOF is queued behind unread data.
      const std::unique_ptr<RawConnection> raw = co_await open_websocket(served.address);
      co_await raw->send(client_frame({.payload = "one"}) + client_frame({.payload = "two"}));
      // By the time the server pings, it has received the messages.
      co_await raw->receive_through(server_frame({.opcode = WebSocketOpcode::kPing}));
    }
    co_await eventually([&] { return ended; });
  });
}

TEST(WebSocket, stalled_receiver_applies_backpressure) {
  Event receive;
  int received = 0;
  const Handler handler = websocket([&](WebSocket& socket) -> Task<> {
    co_await receive.wait();
    while (co_await socket.receive()) ++received;
  });
  run_served(handler, [&](Served served) -> Task<> {
    WebSocket socket = co_await WebSocket::connect(ws(served), {.limits = {.compression = WebSocketCompression::kOff}});
    constexpr int kCount = 200;
    int sent = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        for (; sent < kCount; ++sent) co_await socket.send(std::string(500'000, 'x'));
      });
      // The kernel's socket buffers hold far less than the total.
      int before = -1;
      while (before != sent) {
        before = sent;
        co_await sleep(20ms);
      }
      EXPECT_LT(sent, kCount);
      receive.set();
    });
    co_await socket.close();
    co_await eventually([&] { return received == kCount; });
  });
}

TEST(WebSocket, detects_dead_peer) {
  simulate_served(websocket(echo, {.limits = {.keepalive_interval = 20ms}}), [](Served served) -> Task<> {
    WebSocket alive = co_await WebSocket::connect(ws(served));
    const std::unique_ptr<RawConnection> gone = co_await open_websocket(served.address);
    const std::string rest = co_await gone->receive_to_end();
    EXPECT_EQ(rest, std::string("\x89\x00", 2)) << "one ping, and no answer";
    co_await alive.send("still here");
    const std::optional<WebSocketMessage> message = co_await alive.receive();
    EXPECT_TRUE(message);
  });
}

TEST(WebSocket, works_over_tls) {
  const skerry::testing::CertificateAuthority authority;
  ServerOptions options;
  options.tls = *net::TlsServer::make({.certificates = {authority.issue({})}});
  run_served(
      websocket(echo),
      [&](Served served) -> Task<> {
        WebSocketClientOptions client{.tls = *net::TlsClient::make({.ca = authority.certificate()})};
        WebSocket socket = co_await WebSocket::connect("wss://" + served.address.to_string() + "/", client);
        co_await socket.send("secret");
        const std::optional<WebSocketMessage> message = co_await socket.receive();
        EXPECT_EQ(message->data, "secret");
      },
      options);
}

TEST(WebSocket, skips_unresponsive_endpoint) {
  const auto serve = [](sim::Host& host) -> Task<> {
    Server server(websocket(echo));
    co_await server.listen(host.address(80));
    co_await Event().wait();
  };
  sim::Simulation simulation;
  sim::Host& broken = simulation.add_host("broken", serve);
  simulation.add_host("sound", serve);
  const Result<> outcome = simulation.run([&]() -> Task<> {
    co_await sleep(1s);
    simulation.network().isolate(broken);
    auto resolver = std::make_shared<StaticResolver>();
    resolver->set("chat", {{.address = {"broken", 80}}, {.address = {"sound", 80}}});
    const auto began = steady_now();
    for (int i = 0; i < 10; ++i) {
      WebSocket socket = co_await WebSocket::connect("ws://chat/", {.resolver = resolver});
      co_await socket.send("hello");
      EXPECT_TRUE(co_await socket.receive());
    }
    // The broken endpoint was sometimes tried first.
    EXPECT_GE(steady_now() - began, 3s);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(WebSocket, client_rejects_invalid_handshake_response) {
  run_limited([]() -> Task<> {
    auto listener = co_await RawListener::open(any_port());
    const std::string url = "ws://" + listener->address().to_string() + "/";
    for (const std::string& answer :
         {std::string("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"), std::string("garbage\r\n\r\n"),
          std::string("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
                      "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n")}) {
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() -> Task<> {
          auto server = co_await listener->accept();
          co_await server->receive_through("\r\n\r\n");
          co_await server->send(answer);
          co_await server->receive_to_end();
        });
        const Result<WebSocket> opened = co_await WebSocket::connect(url).result();
        EXPECT_FALSE(opened) << answer;
      });
    }
    const Result<WebSocket> wrong = co_await WebSocket::connect("http://127.0.0.1/").result();
    EXPECT_EQ(wrong.error().code(), Code::kInvalidArgument);
  });
}

}  // namespace
}  // namespace skerry::http
