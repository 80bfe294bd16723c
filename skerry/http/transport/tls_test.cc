// SPDX-License-Identifier: Apache-2.0
//
// Server and client over TLS and over Unix domain sockets.
#include <gtest/gtest.h>

#include <fstream>

#include "skerry/disk/temporary_directory.h"
#include "skerry/http/routes.h"
#include "skerry/http/testing/attack.h"
#include "skerry/http/testing/simulated.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;
using skerry::testing::CertificateAuthority;

/// Responds with the connection details visible to the handler.
Task<Response> describe_tls(Request request) {
  const std::shared_ptr<const net::TlsInfo> tls = request.connection->tls;
  if (!tls) co_return text("plain");
  const std::string version = request.version == Version::kHttp2 ? "HTTP/2" : "HTTP/1.1";
  co_return text(version + " " + tls->version + " " + (tls->peer ? tls->peer->common_name : "anonymous"));
}

class HttpsTest : public ::testing::Test {
 protected:
  ServerOptions server_options(net::TlsServerOptions tls = {}) const {
    tls.certificates = {authority_.issue({})};
    ServerOptions options;
    options.tls = *net::TlsServer::make(std::move(tls));
    return options;
  }
  std::shared_ptr<net::TlsClient> trusting(net::TlsClientOptions options = {}) const {
    options.ca = authority_.certificate();
    return *net::TlsClient::make(std::move(options));
  }
  static std::string https(const Served& served, std::string_view target = "/") {
    return "https://" + served.address.to_string() + std::string(target);
  }
  static Task<std::string> read(Client& client, std::string url) {
    Response response = co_await client.get(std::move(url));
    co_return co_await response.body.read_all(1 << 20);
  }

  const CertificateAuthority authority_;
};

TEST_F(HttpsTest, https_uses_http2_when_supported) {
  run_served(
      describe_tls,
      [&](Served served) -> Task<> {
        Client client({.tls = trusting()});
        EXPECT_EQ(co_await read(client, https(served)), "HTTP/2 TLSv1.3 anonymous");
        Client old({.tls = trusting({.protocols = {"http/1.1"}})});
        EXPECT_EQ(co_await read(old, https(served)), "HTTP/1.1 TLSv1.3 anonymous");
        Client silent({.tls = trusting({.protocols = {}})});
        EXPECT_EQ(co_await read(silent, https(served)), "HTTP/1.1 TLSv1.3 anonymous");
      },
      server_options());
}

TEST_F(HttpsTest, handler_sees_verified_client_identity) {
  run_served(
      describe_tls,
      [&](Served served) -> Task<> {
        Client client({.tls = trusting({.certificate = authority_.issue({.common_name = "billing"})})});
        EXPECT_EQ(co_await read(client, https(served)), "HTTP/2 TLSv1.3 billing");
        Client stranger({.tls = trusting(), .max_attempts = 1});
        const Result<std::string> refused = co_await read(stranger, https(served)).result();
        EXPECT_NE(refused.error().to_string().find("certificate required"), std::string::npos)
            << refused.error().to_string();
      },
      server_options({.client_ca = authority_.certificate()}));
}

TEST_F(HttpsTest, counts_handshakes_by_outcome) {
  run_attacked(
      describe_tls,
      [&](Attacked server) -> Task<> {
        const std::shared_ptr<net::TlsClient> tls = trusting();
        for (int i = 0; i < 2; ++i) {
          Client client({.tls = tls});
          co_await read(client, https(server));
        }
        auto plain = co_await RawConnection::open(server.address);
        co_await plain->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
        (void)co_await plain->receive_to_end();
        const std::map<std::string, double> expected{{"failed", 1}, {"full", 1}, {"resumed", 1}};
        co_await eventually([&] { return server.counts("tls_handshakes_total") == expected; });
      },
      server_options());
}

TEST_F(HttpsTest, client_reports_why_verification_failed) {
  run_served(
      describe_tls,
      [&](Served served) -> Task<> {
        Client client({.max_attempts = 1});
        const Result<std::string> refused = co_await read(client, https(served)).result();
        EXPECT_NE(refused.error().message().find("unknown authority, \"CN=Test authority\""), std::string::npos)
            << refused.error().message();
      },
      server_options());
}

TEST_F(HttpsTest, large_bodies_go_both_ways) {
  const auto echo = [](Request request) -> Task<Response> {
    co_return Response(200, co_await request.body.read_all(16 << 20));
  };
  run_served(
      echo,
      [&](Served served) -> Task<> {
        for (const Protocol protocol : {Protocol::kHttp1, Protocol::kHttp2}) {
          Client client({.protocol = protocol, .tls = trusting({.protocols = {"http/1.1"}})});
          Request request = served.request("POST", "/", std::string(8 << 20, 'x'));
          request.scheme = "https";
          Response response = co_await client.send(std::move(request));
          const std::string body = co_await response.body.read_all(16 << 20);
          EXPECT_EQ(body.size(), std::size_t{8} << 20);
        }
      },
      server_options());
}

TEST_F(HttpsTest, serves_files_over_both_protocols) {
  const disk::TemporaryDirectory directory;
  const std::string content(700'000, 'f');
  std::ofstream(directory.path("file")) << content;
  Routes routes;
  routes.files("/files", directory.path());
  run_served(
      routes.handler(),
      [&](Served served) -> Task<> {
        for (const std::string protocol : {"http/1.1", "h2"}) {
          Client client({.tls = trusting({.protocols = {protocol}})});
          EXPECT_TRUE(co_await read(client, https(served, "/files/file")) == content) << protocol;
        }
      },
      server_options());
}

TEST_F(HttpsTest, plain_http_to_tls_port_gets_descriptive_error) {
  run_served(
      describe_tls,
      [&](Served served) -> Task<> {
        Client client;
        EXPECT_EQ(co_await read(client, served.url("/")), "This port speaks TLS: use an https:// URL\n");
      },
      server_options());
}

TEST_F(HttpsTest, tls_to_plain_port_fails_with_descriptive_error) {
  run_served(describe_tls, [&](Served served) -> Task<> {
    Client client({.tls = trusting(), .max_attempts = 1});
    const Result<std::string> refused = co_await read(client, https(served)).result();
    EXPECT_NE(refused.error().message().find("does not speak TLS"), std::string::npos) << refused.error().message();
  });
}

TEST_F(HttpsTest, stalled_handshakes_are_counted_and_closed) {
  ServerOptions options = server_options();
  options.max_connections = 2;
  options.header_timeout = 200ms;
  simulate_served(
      describe_tls,
      [&](Served served) -> Task<> {
        // The first bytes of a handshake, and no more.
        auto one = co_await RawConnection::open(served.address);
        auto two = co_await RawConnection::open(served.address);
        co_await one->send("\x16\x03\x01");
        co_await eventually([&] { return served.server.counters().open_connections == 2; });
        const auto three = co_await RawConnection::open(served.address);
        EXPECT_EQ(co_await three->receive_to_end(), "");
        EXPECT_EQ(served.server.counters().refused_connections, 1U);
        co_await one->receive_to_end();
        co_await two->receive_to_end();
        one.reset();
        two.reset();
        co_await eventually([&] { return served.server.counters().open_connections == 0; });
        EXPECT_EQ(options.tls->counters().failed, 2U);
        Client client({.tls = trusting()});
        EXPECT_EQ(co_await read(client, https(served)), "HTTP/2 TLSv1.3 anonymous");
      },
      options);
}

TEST(HttpOverUnixSocket, resolves_name_to_socket_path) {
  const disk::TemporaryDirectory directory;
  run_limited(
      [&]() -> Task<> {
        Server server(describe_tls);
        const net::Address address = co_await server.listen(co_await net::Address::from_path(directory.path("a.sock")));
        const auto resolver = std::make_shared<StaticResolver>();
        resolver->set("docker", {{.address = co_await net::HostPort::parse(address.to_string())}});
        Client client({.resolver = resolver});
        Response response = co_await client.get("http://docker/");
        EXPECT_EQ(co_await response.body.read_all(100), "plain");
        co_await server.stop(1s);
        EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
      },
      2);
}

}  // namespace
}  // namespace skerry::http
