// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/base/json.h"
#include "skerry/net/proxy_protocol.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::gateway {
namespace tcp_test {

using http::testing::any_port;
using http::testing::RawConnection;
using http::testing::RawListener;
using namespace std::chrono_literals;

net::Address first_listener(Fixture* f) { return *net::Address::from_ip("127.0.0.1", f->gateway->ports().at(0)); }

std::string tcp_yaml(const RawListener& server, std::string_view keys = "") {
  return fmt::format(
      "listeners: {{db: {{address: '127.0.0.1:0', tcp: true}}}}\ntcp_routes: [{{listener: db, url: 'tcp://{}', {}}}]",
      server.address().to_string(), keys);
}

Task<bool> is_reset(RawConnection* connection) {
  std::array<char, 16> buffer;
  co_return !co_await net::read_some(connection->stream(), buffer).result();
}

Task<> wait_for_outcome(Fixture* f, std::string route, std::string outcome) {
  const auto counter =
      f->telemetry.metrics().counters("gateway_tcp_connections_total", "", {"route", "outcome"}).with({route, outcome});
  while (counter.value() == 0) co_await sleep(1ms);
}

TEST(GatewayTcp, the_server_may_speak_first_and_answer_after_the_client_has_finished) {
  with_gateway(
      [](Fixture* f) -> Task<> {
        const auto server = co_await RawListener::open(any_port());
        co_await f->start_yaml(tcp_yaml(*server));
        const auto client = co_await RawConnection::open(first_listener(f));
        const auto upstream = co_await server->accept();
        co_await upstream->send("hello\n");
        EXPECT_EQ(co_await client->receive_through("\n"), "hello\n");
        // An open connection outlives its route.
        co_await f->reload_yaml("tcp_routes: []");
        std::string large;
        for (int i = 0; i < 1'000'000; ++i) large += std::to_string(i);
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go([&]() -> Task<> {
            co_await client->send(large);
            client->shutdown_write();
          });
          EXPECT_TRUE(co_await upstream->receive_to_end() == large);
        });
        co_await upstream->send("done");
        upstream->shutdown_write();
        EXPECT_EQ(co_await client->receive_to_end(), "done");
      },
      2);
}

TEST(GatewayTcp, a_break_silence_or_a_stop_resets_the_connection) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await RawListener::open(any_port());
    co_await f->start_yaml(tcp_yaml(*server));
    auto client = co_await RawConnection::open(first_listener(f));
    auto upstream = co_await server->accept();
    upstream->stream().reset_on_close();
    upstream.reset();
    EXPECT_TRUE(co_await is_reset(client.get()));

    const auto lasting = co_await RawConnection::open(first_listener(f));
    const auto lasting_upstream = co_await server->accept();
    co_await f->reload_yaml(tcp_yaml(*server, "idle_timeout: 20ms"));
    client = co_await RawConnection::open(first_listener(f));
    EXPECT_TRUE(co_await is_reset(client.get()));
    co_await wait_for_outcome(f, "db", "idle");

    co_await f->gateway->stop(10ms);
    EXPECT_TRUE(co_await is_reset(lasting_upstream.get()));
    EXPECT_FALSE(co_await net::connect(first_listener(f)).result());
  });
}

TEST(GatewayTcp, a_reset_that_a_write_notices_first_is_passed_on_too) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await RawListener::open(any_port());
    co_await f->start_yaml(tcp_yaml(*server));
    auto client = co_await RawConnection::open(first_listener(f));
    const auto upstream = co_await server->accept();
    // While the upstream reads nothing, the gateway does not read from the client either.
    std::string chunk(64 * 1024, 'x');
    while ((co_await with_timeout(20ms, client->send(chunk)).result()).has_value()) continue;
    client->stream().reset_on_close();
    client.reset();
    co_await upstream->send("received so far");
    Result<std::size_t> size = 1;
    while (size.value_or(0) > 0) size = co_await net::read_some(upstream->stream(), chunk).result();
    EXPECT_FALSE(size);
  });
}

TEST(GatewayTcp, each_listener_has_its_own_limit_of_connections) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await RawListener::open(any_port());
    co_await f->start_yaml(fmt::format(R"(max_connections: 1
listeners: {{a: {{address: '127.0.0.1:0', tcp: true}}, b: {{address: '127.0.0.1:0', tcp: true}}}}
tcp_routes: [{{listener: a, url: 'tcp://{0}'}}, {{listener: b, url: 'tcp://{0}'}}])",
                                       server->address().to_string()));
    std::vector<std::unique_ptr<RawConnection>> open;
    for (const std::size_t listener : {0U, 1U}) {
      open.push_back(
          co_await RawConnection::open(*net::Address::from_ip("127.0.0.1", f->gateway->ports().at(listener))));
      open.push_back(co_await server->accept());
    }
    open.push_back(co_await RawConnection::open(first_listener(f)));
    co_await wait_for_outcome(f, "none", "too_many");
  });
}

TEST(GatewayTcp, skips_an_instance_that_refuses_and_limits_who_connects) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await RawListener::open(any_port());
    const net::ListenAddress closed = co_await net::bind_listen_address(any_port());
    f->add_instance("db", closed.address);
    const std::string start =
        "listeners: {db: {address: '127.0.0.1:0', tcp: true}}\ntcp_routes: [{listener: db, service: db, ";
    co_await f->start_yaml(start + "allow_addresses: ['::/0'], max_connections: 8}]");
    (void)co_await RawConnection::open(first_listener(f)).result();
    co_await wait_for_outcome(f, "db", "unavailable");
    f->resolver->set("db", {{.address = {"127.0.0.1", closed.address.port()}},
                            {.address = {"127.0.0.1", server->address().port()}}});
    co_await f->reload_yaml(start +
                            "allow_addresses: ['::/0'], max_connections: 8}]\nupstreams: {db: {connect_timeout: 5s}}");
    std::vector<std::unique_ptr<RawConnection>> open;
    for (int i = 0; i < 8; ++i) {
      open.push_back(co_await RawConnection::open(first_listener(f)));
      open.push_back(co_await server->accept());
    }
    for (const auto& [keys, outcome] : {std::pair("allow_addresses: ['::/0'], max_connections: 8", "too_many"),
                                        std::pair("allow_addresses: [10.0.0.0/8]", "denied")}) {
      co_await f->reload_yaml(start + keys + "}]");
      const auto refused = co_await RawConnection::open(first_listener(f));
      EXPECT_EQ(co_await refused->receive_to_end(), "");
      co_await wait_for_outcome(f, "db", outcome);
    }
  });
}

TEST(GatewayTcp, passes_on_the_address_that_a_load_balancer_reports) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await RawListener::open(any_port());
    co_await f->start_yaml(tcp_yaml(*server) + "\nproxy_protocol: {from: [127.0.0.1]}");
    for (const std::string version : {"v1", "v2"}) {
      co_await f->reload_yaml(tcp_yaml(*server, "deny_addresses: [127.0.0.1], send_proxy_protocol: " + version));
      for (const auto& [line, source] : {std::pair("TCP4 192.0.2.1 192.0.2.2", "192.0.2.1:1000"),
                                         std::pair("TCP6 2001:db8::1 2001:db8::2", "[2001:db8::1]:1000")}) {
        const auto client = co_await RawConnection::open(first_listener(f));
        co_await client->send(fmt::format("PROXY {} 1000 5432\r\ndata", line));
        client->shutdown_write();
        const auto upstream = co_await server->accept();
        const std::string bytes = co_await upstream->receive_to_end();
        const net::ProxyHeader header = (co_await net::parse_proxy_header(bytes)).value();
        EXPECT_EQ(bytes.starts_with("PROXY"), version == "v1");
        EXPECT_EQ(header.source.value().to_string(), source);
        EXPECT_EQ(header.destination.value().port(), 5432);
        EXPECT_EQ(bytes.substr(header.size), "data");
      }
    }
  });
}

class GatewayPassThrough : public ::testing::Test {
 protected:
  /// The body of a 200, and otherwise the status. Only the gateway has a certificate from `own`.
  static Task<std::string> ask(net::Address address, const skerry::testing::CertificateAuthority* trusted,
                               std::string name, std::string host) {
    const auto tls = co_await net::TlsClient::make({.ca = trusted->certificate(), .protocols = {"http/1.1"}});
    std::unique_ptr<net::Stream> plain = co_await net::connect(address);
    auto stream = co_await tls->connect(std::move(plain), name).result();
    if (!stream) co_return "no handshake";
    RawConnection raw(*std::move(stream));
    co_await raw.send(fmt::format("GET / HTTP/1.1\r\nhost: {}\r\n\r\n", host));
    const auto response = co_await raw.response();
    co_return response.head.status == 200 ? response.body : std::to_string(response.head.status);
  }

  const skerry::testing::CertificateAuthority own{"own"};
  const skerry::testing::CertificateAuthority inner{"inner"};
};

TEST_F(GatewayPassThrough, the_host_in_the_hello_decides_who_terminates_tls) {
  const net::TlsCertificate pair = own.issue({.names = {"*.x.test", "www.db.test"}});
  with_gateway(
      [&](Fixture* f) -> Task<> {
        const auto tls =
            co_await net::TlsServer::make({.certificates = {inner.issue({.names = {"*.x.test", "*.db.test"}})}});
        http::Server server([](http::Request) -> Task<http::Response> { co_return http::text("inner"); }, {.tls = tls});
        const net::Address address = co_await server.listen(any_port());
        const std::string http = fmt::format(R"(
tls: {{cert: {}, key: {}}}
listeners: {{raw: {{address: '127.0.0.1:0', tcp: true}}, web: {{address: '127.0.0.1:0'}}}}
routes: [{{path: /, respond: {{body: own}}}}, {{path: /, hosts: [www.db.test], respond: {{body: www}}}},
  {{path: /, hosts: [a.db.test], respond: true, listeners: [web]}}]
)",
                                             to_json(pair.chain), to_json(pair.key));
        co_await f->start_yaml(http);
        EXPECT_EQ(co_await ask(f->address, &own, "vault.x.test", "vault.x.test"), "own");
        co_await f->reload_yaml(http + fmt::format(R"(tcp_routes:
  - {{hosts: [Vault.x.test, '*.db.test'], url: 'tcp://{0}'}}
  - {{listener: raw, hosts: [a.db.test], url: 'tcp://{0}'}})",
                                                   address.to_string()));
        EXPECT_EQ(co_await ask(f->address, &inner, "VAULT.x.test", "any"), "inner");
        EXPECT_EQ(co_await ask(f->address, &inner, "a.db.test", "any"), "inner");
        EXPECT_EQ(co_await ask(f->address, &own, "www.db.test", "www.db.test"), "www");
        EXPECT_EQ(co_await ask(f->address, &own, "shop.x.test", "shop.x.test"), "own");
        EXPECT_EQ(co_await ask(f->address, &own, "shop.x.test", "vault.x.test"), "421");
        EXPECT_EQ(co_await ask(first_listener(f), &inner, "a.db.test", "any"), "inner");
        EXPECT_EQ(co_await ask(first_listener(f), &inner, "b.db.test", "any"), "no handshake");
        co_await wait_for_outcome(f, "none", "no_route");
        co_await server.stop(1s);
      },
      2);
}

TEST(GatewayTcp, a_silent_client_gets_the_route_without_hosts) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto server = co_await RawListener::open(any_port());
    co_await f->start_yaml(
        "header_timeout: 20ms\n" +
        tcp_yaml(*server, "}, {listener: db, hosts: [a.test], service: a, allow_addresses: ['::/0']"));
    const auto client = co_await RawConnection::open(first_listener(f));
    const auto upstream = co_await server->accept();
    co_await upstream->send("hello\n");
    EXPECT_EQ(co_await client->receive_through("\n"), "hello\n");
  });
}

TEST(GatewayTcp, mistakes_are_refused_with_the_next_step) {
  const std::pair<std::string, std::string> cases[] = {
      {"tcp_routes: [{url: 'tcp://a:1'}]", "serves plain HTTP"},
      {"tcp_routes: [{listener: other, url: 'tcp://a:1'}]", "add it to gateway.listeners"},
      {"defaults: {deny_addresses: [10.0.0.1]}\ntcp_routes: [{listener: db, service: a}]", "write this list here too"},
      {"default_access: deny\ntcp_routes: [{listener: db, url: 'tcp://a:1'}]", "add allow_addresses"},
      {"tcp_routes: [{listener: db}]", "either a service or a url"},
      {"tcp_routes: [{listener: db, url: 'tcp://a'}]", "tcp://host:port"},
      {"tcp_routes: [{listener: db, url: 'http://a:1'}]", "tcp://host:port"},
      {"tcp_routes: [{listener: db, url: 'tcp://a:1', hosts: ['a:1']}]", "without scheme and port"},
      {"tcp_routes: [{listener: db, url: 'tcp://a:1'}, {listener: db, url: 'tcp://b:1'}]", "already takes all other"},
      {"routes: [{path: /, service: a, listeners: [db]}]", "serves only tcp_routes"}};
  for (const auto& [yaml, reason] : cases)
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, reason,
                        refusal_of("listeners: {db: {address: '127.0.0.1:0', tcp: true}}\n" + yaml));
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "own listener",
                      refusal_of("listeners: {a: {address: '0.0.0.0:1', tcp: true}}\n"
                                 "tcp_routes: [{listener: a, url: 'tcp://localhost:1'}]"));
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "its own port",
                      refusal_of("listeners: {a: {address: '127.0.0.1:1'}, b: {address: '127.0.0.1:1'}}"));
}

}  // namespace tcp_test
}  // namespace skerry::platform::gateway
