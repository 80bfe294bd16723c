// SPDX-License-Identifier: Apache-2.0
//
// Tests the client against a fake proxy.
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

TEST(ClientProxy, sends_http_request_to_proxy_with_absolute_uri) {
  run_limited([]() -> Task<> {
    auto proxy = co_await RawListener::open(any_port());
    Client client(through(proxy->address()));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        auto connection = co_await proxy->accept();
        for (const std::string host : {"example.org", "other.org:81"}) {
          const std::string head = co_await connection->receive_through("\r\n\r\n");
          EXPECT_TRUE(head.starts_with(fmt::format("GET http://{0}/a?b HTTP/1.1\r\nhost: {0}\r\n", host))) << head;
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

/// Copies bytes in one direction until EOF.
Task<> carry(net::Stream* from, net::Stream* to) {
  std::array<char, 16 * 1024> buffer;
  while (true) {
    const Result<std::size_t> size = co_await net::read_some(*from, buffer).result();
    if (!size || *size == 0) co_return;
    const Result<> written = co_await net::write_all(*to, {buffer.data(), *size}).result();
    if (!written) co_return;
  }
}

/// Acts as a proxy for one tunnel and records the request in `*asked`.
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

TEST(ClientProxy, https_uses_opaque_tunnel) {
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

TEST(ClientProxy, websocket_uses_tunnel_even_without_tls) {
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

TEST(ClientProxy, distinguishes_proxy_rejection_from_server_rejection) {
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

TEST(ClientProxy, excluded_hosts_bypass_proxy) {
  const Handler handler = [](Request request) -> Task<Response> { co_return text(request.target); };
  run_served(handler, [](Served served) -> Task<> {
    auto resolver = std::make_shared<StaticResolver>();
    resolver->set("direct", {{.address = {served.address.ip(), served.address.port()}}});
    // Nothing listens on this port.
    ClientOptions options = through(*net::Address::from_ip("127.0.0.1", 1));
    options.resolver = resolver;
    Client client(options);
    Response response = co_await client.get("http://direct/a");
    EXPECT_EQ(co_await response.body.read_all(10), "/a");
  });
}

}  // namespace
}  // namespace skerry::http
