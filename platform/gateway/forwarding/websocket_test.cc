// SPDX-License-Identifier: Apache-2.0
//
// Long-lived connections through the gateway: WebSockets and server-sent events.
#include "skerry/http/websocket.h"

#include <gtest/gtest.h>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/http/routes.h"
#include "skerry/http/server_sent_events.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace {

using namespace std::chrono_literals;

struct Chat {
  Chat() {
    routes.get("/chat", http::websocket([this](http::WebSocket& socket) -> Task<> {
                 while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
                   co_await socket.send(message->data);
                 }
                 end = socket.closed()->code;
               }));
  }
  http::Routes routes;
  int end = 0;
};

Task<std::string> start_chat(Fixture* fixture, Chat* chat) {
  co_await fixture->serve("chat", chat->routes.handler());
  co_await fixture->start({.routes = {{.path_prefix = "/", .service = "chat"}}});
  co_return "ws://" + fixture->address.to_string();
}

TEST(GatewayWebSocket, messages_go_through_both_ways) {
  Chat chat;
  with_gateway([&](Fixture* fixture) -> Task<> {
    const std::string url = co_await start_chat(fixture, &chat);
    http::WebSocketClientOptions options;
    // The service must see the gateway's origin as same-origin.
    co_await options.headers.add("origin", "http://" + fixture->address.to_string());
    http::WebSocket socket = co_await http::WebSocket::connect(url + "/chat", options);
    for (const std::size_t size : {5, 100'000, 1'000'000}) {
      std::string text;
      while (text.size() < size) text.append(std::to_string(text.size() * 7919));
      text.resize(size);
      co_await socket.send(text);
      const std::optional<http::WebSocketMessage> answer = co_await socket.receive();
      EXPECT_TRUE(answer && answer->data == text) << size;
    }
    co_await socket.close(4000);
    EXPECT_EQ(socket.closed()->code, 4000);
    co_await skerry::testing::eventually([&] { return chat.end != 0; });
    EXPECT_EQ(chat.end, 4000);
  });
}

TEST(GatewayWebSocket, forwards_upstream_rejection) {
  Chat chat;
  with_gateway([&](Fixture* fixture) -> Task<> {
    const std::string url = co_await start_chat(fixture, &chat);
    const Result<http::WebSocket> nowhere = co_await http::WebSocket::connect(url + "/nowhere").result();
    EXPECT_EQ(nowhere.error().code(), Code::kNotFound);
    http::WebSocketClientOptions options;
    co_await options.headers.add("origin", "http://stranger.example");
    const Result<http::WebSocket> strange = co_await http::WebSocket::connect(url + "/chat", options).result();
    EXPECT_EQ(strange.error().code(), Code::kPermissionDenied);
  });
}

TEST(GatewayWebSocket, returns_unavailable_when_service_is_down) {
  with_gateway([](Fixture* fixture) -> Task<> {
    fixture->announce("chat");
    co_await fixture->start({.routes = {{.path_prefix = "/", .service = "chat"}}});
    const Result<http::WebSocket> opened =
        co_await http::WebSocket::connect("ws://" + fixture->address.to_string() + "/chat").result();
    EXPECT_EQ(opened.error().code(), Code::kUnavailable);
  });
}

TEST(GatewayWebSocket, closing_one_side_closes_the_other) {
  Chat chat;
  with_gateway([&](Fixture* fixture) -> Task<> {
    const std::string url = co_await start_chat(fixture, &chat);
    http::WebSocket socket = co_await http::WebSocket::connect(url + "/chat");
    co_await socket.send("hello");
    co_await socket.receive();
    // An open tunnel does not delay shutdown.
    co_await fixture->gateway->stop(20s);
    EXPECT_FALSE(co_await socket.receive());
    co_await skerry::testing::eventually([&] { return chat.end != 0; });
    EXPECT_EQ(chat.end, http::websocket_close::kBroken);
  });
}

TEST(GatewayEvents, are_forwarded_without_buffering) {
  Event received;
  with_gateway([&](Fixture* fixture) -> Task<> {
    co_await fixture->serve("prices", [&](http::Request request) -> Task<http::Response> {
      co_return http::event_stream(request, [&](http::EventWriter events) -> Task<> {
        co_await events.send({.data = "first"});
        // The second is sent when the first has arrived.
        co_await received.wait();
        co_await events.send({.data = "second"});
        co_await Event().wait();
      });
    });
    co_await fixture->start({.routes = {{.path_prefix = "/", .service = "prices"}}});
    http::Response response = co_await fixture->client.send(fixture->request("GET", "/prices"));
    http::EventReader events(std::move(response.body));
    const std::optional<http::ServerSentEvent> first = co_await events.next();
    EXPECT_EQ(first->data, "first");
    received.set();
    const std::optional<http::ServerSentEvent> second = co_await events.next();
    EXPECT_EQ(second->data, "second");
    co_await fixture->gateway->stop(20s);
    EXPECT_FALSE(co_await events.next());
  });
}

TEST(GatewayWebSocket, a_trusted_proxy_supplies_the_host_for_the_origin_check) {
  for (const bool trusted : {true, false}) {
    Chat chat;
    with_gateway([&](Fixture* fixture) -> Task<> {
      co_await fixture->serve("chat", chat.routes.handler());
      GatewayOptions settings{.routes = {{.path_prefix = "/", .service = "chat"}}};
      settings.trusted_proxies = TrustedProxies::parse({trusted ? "127.0.0.0/8" : "10.0.0.0/8"}).value();
      settings.trusted_headers = {"x-forwarded-host"};
      co_await fixture->start(std::move(settings));
      http::WebSocketClientOptions options;
      co_await options.headers.add("origin", "https://shop.example");
      co_await options.headers.add("x-forwarded-host", "shop.example");
      const Result<http::WebSocket> opened =
          co_await http::WebSocket::connect("ws://" + fixture->address.to_string() + "/chat", options).result();
      EXPECT_EQ(opened.has_value(), trusted);
    });
  }
}

}  // namespace
}  // namespace skerry::platform::gateway
