// SPDX-License-Identifier: Apache-2.0
//
// The Host that an upstream gets, and the redirects that it builds from it.
#include <fstream>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::gateway {
namespace host_test {

/// Names the request's host and connection, and redirects to what the client asks for.
Task<http::Response> describe_host(http::Request request) {
  http::Response response = http::text(request.authority);
  response.headers.add_validated("x-peer", request.connection->peer);
  if (const auto location = request.headers.get("x-location")) response.headers.add_validated("location", *location);
  co_return std::move(response);
}

TEST(GatewayHost, a_route_or_the_defaults_can_preserve_the_clients_host) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", describe_host);
    co_await f->serve("next", describe_host);
    co_await f->start_yaml(R"(
defaults: {service: app, preserve_host: true}
routes:
- {path: /2}
- {path: /1, protocol: http1}
- {path: /split, split: {service: next, percent: 100}}
- {path: /not, preserve_host: false})");
    for (const char* path : {"/2", "/1", "/split"})
      EXPECT_EQ((co_await f->get(path, {{"host", "shop.example:8443"}})).body, "shop.example:8443") << path;
    EXPECT_EQ((co_await f->get("/not", {{"host", "shop.example"}})).body, "app");
  });
}

TEST(GatewayHost, the_default_follows_the_target_of_a_split) {
  with_gateway([](Fixture* f) -> Task<> {
    const skerry::testing::CertificateAuthority ca;
    const disk::TemporaryDirectory folder;
    std::ofstream(folder.path("ca")) << ca.certificate();
    f->folder = folder.path();
    http::Server server(describe_host,
                        {.tls = *net::TlsServer::make({.certificates = {ca.issue({.names = {"app"}})}})});
    const std::string at = (co_await server.listen(http::testing::any_port())).to_string();
    co_await f->start_yaml(fmt::format(R"(
defaults: {{service: app, split: {{url: 'https://{}', upstream_tls: {{ca: ca, server_name: app}}, percent: 100}}}}
routes: [{{path: /usual}}, {{path: /asked, preserve_host: true}}])",
                                       at));
    EXPECT_EQ((co_await f->get("/usual", {{"host", "shop.example"}})).body, at);
    EXPECT_EQ((co_await f->get("/asked", {{"host", "shop.example"}})).body, "shop.example");
    co_await server.stop(std::chrono::seconds(0));
  });
}

TEST(GatewayHost, the_clients_host_chooses_neither_the_certificate_nor_the_connection) {
  with_gateway([](Fixture* f) -> Task<> {
    const skerry::testing::CertificateAuthority ca;
    http::Server server(describe_host,
                        {.tls = *net::TlsServer::make({.certificates = {ca.issue({.names = {"app"}})}})});
    const net::Address at = co_await server.listen(http::testing::any_port());
    f->add_instance("app", at);
    f->add_instance("other", at);
    f->base.upstream_tls = *net::TlsClient::make({.ca = ca.certificate()});
    co_await f->start_yaml(
        "defaults: {preserve_host: true}\nroutes: [{path: /, service: app}, {path: /other, service: other}]");
    const Answer first = co_await f->get("/", {{"host", "a.example"}});
    const Answer second = co_await f->get("/", {{"host", "b.example"}});
    EXPECT_EQ(first.body + second.body, "a.exampleb.example");
    EXPECT_EQ(first.header("x-peer"), second.header("x-peer"));
    EXPECT_EQ((co_await f->get("/other", {{"host", "app"}})).status, 503);
    const auto raw = co_await http::testing::RawConnection::open(f->address);
    co_await raw->send(
        "GET / HTTP/1.1\r\nhost: a.example\r\nconnection: upgrade\r\nupgrade: websocket\r\n"
        "sec-websocket-version: 13\r\n\r\n");
    EXPECT_EQ((co_await raw->response()).body, "a.example");
    co_await server.stop(std::chrono::seconds(0));
  });
}

TEST(GatewayHost, a_redirect_stays_on_the_gateway) {
  struct Case {
    const char* path;
    const char* location;
    const char* expected;
    const char* scheme = "http";
  };
  static constexpr Case kCases[] = {{"/plain", "http://app/plain/", "/plain/"},
                                    {"/plain", "HTTPS://App:8000?a", "/?a"},
                                    {"/plain", "//app/a", "/a"},
                                    {"/plain", "http://app.example/a", "http://app.example/a"},
                                    {"/plain", "http://app:x@other.example/a", "http://app:x@other.example/a"},
                                    {"/kept", "http://app/a", "/a"},
                                    {"/kept", "http://shop.example/a", "http://shop.example/a"},
                                    {"/kept", "http://shop.example/a", "/a", "https"},
                                    {"/moved/a", "http://shop.example/a/", "/moved/a/"},
                                    {"/moved/a", "https://shop.example/a/", "/moved/a/", "https"},
                                    {"/moved/a", "https://shop.example/a/", "https://shop.example/a/"}};
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", describe_host);
    co_await f->start_yaml(R"(
trusted_proxies: [127.0.0.1]
defaults: {service: app, preserve_host: true}
routes: [{path: /plain, preserve_host: false}, {path: /kept}, {path_prefix: /moved, rewrite: {prefix: /}}])");
    for (const Case& one : kCases) {
      const Answer answer = co_await f->get(
          one.path, {{"host", "shop.example"}, {"x-location", one.location}, {"x-forwarded-proto", one.scheme}});
      EXPECT_EQ(answer.header("location"), one.expected) << one.path << ' ' << one.location;
    }
  });
}

TEST(GatewayConnections, never_reuses_a_connection_that_a_client_has_authenticated) {
  with_gateway([](Fixture* f) -> Task<> {
    // Like a server with NTLM, this one remembers the last connection that had credentials.
    const auto signed_in = std::make_shared<std::shared_ptr<const void>>();
    co_await f->serve("a", [signed_in](http::Request request) -> Task<http::Response> {
      if (request.headers.contains("authorization")) *signed_in = request.connection;
      co_return http::Response(*signed_in == request.connection ? 200 : 401);
    });
    co_await f->start({.routes = {{.path_prefix = "/", .service = "a", .protocol = http::Protocol::kHttp1}}});
    for (const auto& [credentials, next_status] :
         {std::pair("NTLM YQ==", 401), {"negotiate YQ==", 401}, {"Kerberos YQ==", 401}, {"Bearer YQ==", 200}}) {
      const Answer first = co_await f->get("/", {{"authorization", credentials}});
      EXPECT_EQ(first.status, 200) << credentials;
      const Answer next = co_await f->get("/");
      EXPECT_EQ(next.status, next_status) << credentials;
    }
  });
}

}  // namespace host_test
}  // namespace skerry::platform::gateway
