// SPDX-License-Identifier: Apache-2.0
//
// The client through a proxy, which this test plays itself.
#include <gtest/gtest.h>

#include "skerry/async/scope.h"
#include "skerry/http/testing/socket.h"
#include "skerry/http/websocket.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

ClientOptions through(const net::Address& proxy) {
  const Proxy both{.address = {proxy.ip(), proxy.port()}, .authorization = "Basic eA=="};
  ClientOptions options;
  options.proxies = {.http = both, .https = both, .direct = {"direct"}};
  return options;
}

TEST(ClientProxy, a_request_for_http_is_handed_to_the_proxy_with_its_whole_uri) {
  run_limited([]() -> Task<> {
    auto proxy = co_await RawListener::open(any_port());
    Client client(through(proxy->address()));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        auto connection = co_await proxy->accept();
        for (const std::string host : {"example.org", "other.org:81"}) {
          const std::string head = co_await connection->receive_through("\r\n\r\n");
          EXPECT_TRUE(head.starts_with("GET http://" + host + "/a?b HTTP/1.1\r\nhost: " + host + "\r\n")) << head;
          EXPECT_NE(head.find("proxy-authorization: Basic eA==\r\n"), std::string::npos) << head;
          co_await connection->send("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nhi");
        }
      });
      // One connection to the proxy serves all hosts.
      for (const std::string host : {"example.org", "other.org:81"}) {
        Response response = co_await client.get("http://" + host + "/a?b");
        EXPECT_EQ(co_await response.body.read_all(10), "hi");
      }
    });
  });
}

/// Carries bytes one way until the end.
Task<> carry(net::Stream* from, net::Stream* to) {
  std::array<char, 16 * 1024> buffer;
  while (true) {
    const Result<std::size_t> size = co_await net::read_some(*from, buffer).result();
    if (!size || *size == 0) co_return;
    const Result<> written = co_await net::write_all(*to, {buffer.data(), *size}).result();
    if (!written) co_return;
  }
}

/// Opens one tunnel as a proxy does, and gives what it was asked.
Task<> open_one_tunnel(RawListener* proxy, net::Address server, std::string* asked) {
  auto connection = co_await proxy->accept();
  *asked = co_await connection->receive_through("\r\n\r\n");
  co_await connection->send("HTTP/1.1 200 Connection established\r\n\r\n");
  const std::unique_ptr<net::Stream> there = co_await net::connect(server);
  const std::unique_ptr<net::Stream> here = connection->release();
  co_await with_scope([&](Scope& both) -> Task<> {
    both.go(carry, here.get(), there.get());
    both.go(carry, there.get(), here.get());
    co_return;
  });
}

TEST(ClientProxy, https_goes_through_a_tunnel_that_the_proxy_cannot_look_into) {
  const skerry::testing::CertificateAuthority authority;
  ServerOptions options;
  options.tls = *net::TlsServer::make({.certificates = {authority.issue({.names = {"shop.test"}})}});
  const Handler handler = [](Request request) -> Task<Response> { co_return text(request.authority); };
  run_served(
      handler,
      [&](Served served) -> Task<> {
        auto proxy = co_await RawListener::open(any_port());
        ClientOptions client_options = through(proxy->address());
        client_options.tls = *net::TlsClient::make({.ca = authority.certificate()});
        Client client(client_options);
        std::string asked;
        std::string answer;
        (void)co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go(open_one_tunnel, proxy.get(), served.address, &asked);
          Response response = co_await client.get("https://shop.test/");
          answer = co_await response.body.read_all(100);
          scope.cancel();
        }).result();
        EXPECT_EQ(asked,
                  "CONNECT shop.test:443 HTTP/1.1\r\nhost: shop.test:443\r\nproxy-authorization: Basic eA==\r\n\r\n");
        EXPECT_EQ(answer, "shop.test");
      },
      options);
}

TEST(ClientProxy, a_websocket_goes_through_a_tunnel_without_tls_too) {
  const Handler handler = websocket([](WebSocket& socket) -> Task<> { co_await socket.send("hello"); });
  run_served(handler, [](Served served) -> Task<> {
    auto proxy = co_await RawListener::open(any_port());
    const Client client(through(proxy->address()));
    std::string asked;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(open_one_tunnel, proxy.get(), served.address, &asked);
      WebSocket socket = co_await WebSocket::connect(client, "ws://shop.test/");
      const std::optional<WebSocketMessage> message = co_await socket.receive();
      EXPECT_EQ(message->data, "hello");
    });
    EXPECT_TRUE(asked.starts_with("CONNECT shop.test:80 HTTP/1.1\r\n")) << asked;
  });
}

TEST(ClientProxy, a_proxy_that_refuses_is_told_from_a_server_that_does) {
  run_limited([]() -> Task<> {
    auto proxy = co_await RawListener::open(any_port());
    Client client(through(proxy->address()));
    Result<Response> refused;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        auto connection = co_await proxy->accept();
        (void)co_await connection->receive_through("\r\n\r\n");
        co_await connection->send("HTTP/1.1 407 Who are you\r\ncontent-length: 0\r\n\r\n");
      });
      refused = co_await client.get("https://shop.test/").result();
    });
    EXPECT_FALSE(refused);
    if (refused) co_return;
    const std::string message = refused.error().message();
    EXPECT_NE(message.find("the proxy returned 407"), std::string::npos) << message;
    EXPECT_NE(message.find("shop.test:443"), std::string::npos) << message;
  });
}

TEST(ClientProxy, excepted_hosts_are_reached_directly) {
  const Handler handler = [](Request request) -> Task<Response> { co_return text(request.target); };
  run_served(handler, [](Served served) -> Task<> {
    auto resolver = std::make_shared<StaticResolver>();
    resolver->set("direct", {{.address = {served.address.ip(), served.address.port()}}});
    // Nobody listens there.
    ClientOptions options = through(*net::Address::from_ip("127.0.0.1", 1));
    options.resolver = resolver;
    Client client(options);
    Response response = co_await client.get("http://direct/a");
    EXPECT_EQ(co_await response.body.read_all(10), "/a");
  });
}

}  // namespace
}  // namespace skerry::http
