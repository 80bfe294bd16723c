// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::gateway {
namespace upgrades_test {

using http::testing::RawConnection;
using http::testing::RawListener;

Task<std::unique_ptr<RawListener>> start_before_server(Fixture* f, std::string keys) {
  auto server = co_await RawListener::open(http::testing::any_port());
  co_await f->start_yaml(
      fmt::format("routes: [{{path: /, url: 'http://{}', {}}}]", server->address().to_string(), keys));
  co_return std::move(server);
}

std::string offer_of(std::string_view protocols, std::string_view body = "") {
  return fmt::format(
      "POST / HTTP/1.1\r\nhost: h\r\nconnection: Upgrade, x\r\nupgrade: {}\r\ncontent-length: {}\r\n\r\n{}", protocols,
      body.size(), body);
}

TEST(GatewayUpgrades, a_tunnel_carries_the_body_and_each_side_may_finish_first) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await start_before_server(f, "upgrades: [tcp, SPDY], compression: true");
    for (const bool client_finishes_first : {true, false}) {
      const auto client = co_await RawConnection::open(f->address);
      co_await client->send(offer_of("other, spdy/3.1", "{}") + "early ");
      const auto upstream = co_await server->accept();
      const auto request = co_await upstream->request();
      EXPECT_EQ(request.head.headers.get("upgrade"), "spdy/3.1");
      EXPECT_EQ(request.body, "{}");
      co_await upstream->send("HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: SPDY/3.1\r\n\r\n");
      const std::string head = co_await client->receive_through("\r\n\r\n");
      EXPECT_TRUE(head.starts_with("HTTP/1.1 101") && head.contains("upgrade: SPDY/3.1\r\n")) << head;
      EXPECT_EQ(co_await upstream->receive_through(" "), "early ");
      RawConnection* order[] = {client.get(), upstream.get()};
      if (!client_finishes_first) std::swap(order[0], order[1]);
      for (const std::size_t sender : {0U, 1U}) {
        co_await order[sender]->send("all of it");
        order[sender]->shutdown_write();
        EXPECT_EQ(co_await order[1 - sender]->receive_to_end(), "all of it");
      }
    }
  });
}

TEST(GatewayUpgrades, a_side_may_pause_its_reading_and_a_break_never_looks_like_the_end) {
  with_gateway([](Fixture* f) -> Task<> {
    f->base.server.write_timeout = std::chrono::milliseconds(1);
    const auto server = co_await start_before_server(f, "upgrades: [tcp]");
    for (const std::size_t sender : {0U, 1U}) {
      std::unique_ptr<RawConnection> sides[2];
      sides[0] = co_await RawConnection::open(f->address);
      co_await sides[0]->send(offer_of("tcp"));
      sides[1] = co_await server->accept();
      (void)co_await sides[1]->request();
      co_await sides[1]->send("HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: tcp\r\n\r\n");
      (void)co_await sides[0]->receive_through("\r\n\r\n");
      // Until all buffers on the way are full, and long past the write timeout.
      std::size_t sent = 0;
      std::string chunk(64 * 1024, 'x');
      const iovec part{chunk.data(), chunk.size()};
      for (int blocked = 0; blocked < 20; co_await sleep(std::chrono::milliseconds(1))) {
        const std::size_t size = sides[sender]->stream().try_write({&part, 1}).size;
        sent += size;
        blocked = size == 0 ? blocked + 1 : 0;
      }
      net::Stream& receiver = sides[1 - sender]->stream();
      for (std::size_t size = 1; sent > 0 && size > 0; sent -= size) size = co_await net::read_some(receiver, chunk);
      EXPECT_EQ(sent, 0U);
      sides[sender]->stream().reset_on_close();
      sides[sender].reset();
      EXPECT_FALSE(co_await net::read_some(receiver, chunk).result()) << sender;
    }
  });
}

TEST(GatewayUpgrades, a_tls_client_may_end_with_or_without_close_notify) {
  const skerry::testing::CertificateAuthority authority("servers");
  with_gateway([&](Fixture* f) -> Task<> {
    f->base.server.tls = co_await net::TlsServer::make({.certificates = {authority.issue({.names = {"h"}})}});
    const auto server = co_await start_before_server(f, "upgrades: [tcp]");
    const auto tls = co_await net::TlsClient::make({.ca = authority.certificate(), .protocols = {"http/1.1"}});
    for (const bool notifies : {true, false}) {
      std::unique_ptr<net::Stream> plain = co_await net::connect(f->address);
      net::Stream* below = plain.get();
      RawConnection client(co_await tls->connect(std::move(plain), "h"));
      co_await client.send(offer_of("tcp"));
      const auto upstream = co_await server->accept();
      (void)co_await upstream->request();
      co_await upstream->send("HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: tcp\r\n\r\n");
      (void)co_await client.receive_through("\r\n\r\n");
      co_await client.send("all");
      (notifies ? &client.stream() : below)->shutdown_write();
      // Unlike receive_to_end(), these reads fail on a reset or a missing close_notify.
      std::array<char, 16> buffer;
      EXPECT_EQ(co_await net::read_some(upstream->stream(), buffer), 3U);
      EXPECT_EQ(co_await net::read_some(upstream->stream(), buffer), 0U);
      upstream->shutdown_write();
      if (notifies) EXPECT_EQ(co_await net::read_some(client.stream(), buffer), 0U);
    }
  });
}

TEST(GatewayUpgrades, only_listed_protocols_pass_and_never_one_that_carries_http) {
  const std::pair<const char*, const char*> cases[] = {{"name: plain", "tcp"},
                                                       {"upgrades: [SPDY/3.1]", "SPDY/2, tcp"},
                                                       {"upgrades: ['*']", "H2C, HTTP/2.0, TLS/1.0, h2c;x, a b"}};
  for (const auto& one : cases) {
    with_gateway([&](Fixture* f) -> Task<> {
      const auto server = co_await start_before_server(f, one.first);
      const auto client = co_await RawConnection::open(f->address);
      co_await client->send(offer_of(one.second));
      const auto upstream = co_await server->accept();
      EXPECT_FALSE((co_await upstream->request()).head.headers.contains("upgrade")) << one.second;
    });
  }
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "bypass", refusal_of("routes: [{path: /, service: a, upgrades: [h2c]}]"));
}

TEST(GatewayUpgrades, a_refusal_or_another_protocol_opens_no_tunnel) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await start_before_server(f, "upgrades: ['*']");
    const auto client = co_await RawConnection::open(f->address);
    for (const auto& [answer, status] : {std::pair("200 OK\r\nupgrade: tcp\r\ncontent-length: 0", 200),
                                         std::pair("101 Switching\r\nconnection: upgrade\r\nupgrade: h2c", 502)}) {
      co_await client->send(offer_of("tcp"));
      const auto upstream = co_await server->accept();
      (void)co_await upstream->request();
      co_await upstream->send(fmt::format("HTTP/1.1 {}\r\n\r\n", answer));
      EXPECT_EQ((co_await client->response()).head.status, status);
      EXPECT_EQ(co_await upstream->receive_to_end(), "");
    }
  });
}

}  // namespace upgrades_test
}  // namespace skerry::platform::gateway
