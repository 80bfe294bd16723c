// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/auth_fixture.h"
#include "skerry/auth/password.h"
#include "skerry/base/encoding.h"
#include "skerry/http/websocket.h"
#include "skerry/net/internal/service_tls_client.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::gateway {
namespace {

using auth::FakeIssuer;
using ::testing::IsNotSubstring;
using ::testing::IsSubstring;

constexpr const char* kTokenRoutes = R"(
default_access: deny
auth: {main: {jwt: {issuer: "http://issuer", audience: shop}, forward_claims: [team], timeout: 100s}}
routes:
- {path: /private, service: app, auth: main}
- {path: /public, service: app, auth: none}
- {path: /forgotten, service: app}
- {path: /optional, service: app, auth: {any_of: [main], optional: true}}
- {path: "/teams/{t}", service: app, auth: main, allow: [{scopes: [read], claims: {team: ["{t}"]}}, {roles: [admin]}]}
- {path_prefix: /files, path_regex: '/files/(?P<t>[a-z]+)-.*', service: app, auth: main,
   allow: {claims: {team: ["{t}"]}}}
)";

TEST_F(GatewayAuth, tells_the_service_who_is_calling_and_keeps_keys_across_a_reload) {
  run(kTokenRoutes, [this]() -> Task<> {
    const std::string token = bearer({.subject = "user-1", .scopes = {"a", "b"}, .claims = {{"team", {"blue"}}}});
    Answer answer = co_await expect(
        200, "/private",
        {{"authorization", token}, {"x-skerry-auth-roles", "forged"}, {"connection", "x-skerry-auth-subject"}});
    for (const char* part :
         {"-subject: user-1]", "-scopes: a b]", "-claims: team=blue]", "-provider: main]", token.c_str()})
      EXPECT_PRED_FORMAT2(IsSubstring, part, answer.body);
    EXPECT_PRED_FORMAT2(IsNotSubstring, "forged", answer.body);
    answer = co_await expect(401, "/private");
    EXPECT_EQ(answer.header("www-authenticate"), "Bearer");
    answer = co_await expect(401, "/private", {{"authorization", token}, {"authorization", "Bearer other"}});
    EXPECT_EQ(answer.header("www-authenticate"), R"(Bearer error="invalid_token")");

    http::Client http2({.protocol = http::Protocol::kHttp2});
    http::Request call = f->request("POST", "/private");
    co_await call.headers.add("content-type", "application/grpc");
    answer = co_await Fixture::ask(&http2, std::move(call));
    EXPECT_EQ(answer.trailers.get("grpc-status").value_or(answer.headers.get("grpc-status").value_or("")), "16");

    issuer.set("/jwks", "");
    co_await f->reload_yaml(std::string(kTokenRoutes) + "- {path: /new, service: app, auth: main}");
    co_await expect(200, "/new", {{"authorization", bearer({.subject = "user-2"})}});
  });
}

TEST_F(GatewayAuth, reads_a_token_from_another_scheme_or_a_cookie) {
  const char* yaml = R"(
auth: {main: {jwt: {issuer: "http://issuer", audience: shop, scheme: Token, cookie: jwt}, timeout: 100s}}
routes: [{path: /private, service: app, auth: main}]
)";
  run(yaml, [this]() -> Task<> {
    const std::string token = FakeIssuer::token(issuer.key, {.subject = "user-1"});
    co_await expect(200, "/private", {{"authorization", "Token " + token}});
    co_await expect(200, "/private", {{"cookie", "jwt=" + token}});
    const Answer answer = co_await expect(401, "/private", {{"authorization", "Bearer " + token}});
    EXPECT_EQ(answer.header("www-authenticate"), "Token");
  });
}

constexpr const char* kTokenPlaces = R"(
auth:
  main:
    jwt: {issuer: "http://issuer", audience: [other, shop], other_issuers: [tenant]}
    timeout: 100s
    also_from: {header: x-token, scheme: Key, query: access_token, cookie: jwt, websocket_protocol: bearer}
  prefixed: {jwt: {issuer: "http://issuer", audience: shop}, timeout: 100s, also_from: {websocket_protocol: token.}}
routes:
- {path: /private, service: app, auth: main})";

TEST_F(GatewayAuth, moves_a_token_from_other_places_to_its_header) {
  run(kTokenPlaces, [this]() -> Task<> {
    co_await f->serve("line", echo_request_line);
    co_await f->reload_yaml(std::string(kTokenPlaces) +
                            "\n- {path: /line, service: line, preserve_host: false, auth: {any_of: [prefixed, main]}}");
    const std::string token = FakeIssuer::token(issuer.key);
    const std::string forwarded = "[authorization: Bearer " + token + "]";
    Answer answer = co_await expect(200, "/private", {{"x-token", "key " + token}, {"cookie", "a=1; jwt=stale"}});
    for (const std::string& part : {forwarded, std::string("[cookie: a=1]")})
      EXPECT_PRED_FORMAT2(IsSubstring, part, answer.body);
    EXPECT_PRED_FORMAT2(IsNotSubstring, "x-token", answer.body);
    co_await expect(200, "/private", {{"cookie", "jwt=" + token}});
    answer = co_await expect(200, "/line?a=%2f&access%5Ftoken=" + token + "&b");
    EXPECT_EQ(answer.body, "GET /line?a=%2f&b line ");
    answer = co_await expect(200, "/line?access_token=" + token, {{"authorization", "Bearer " + token}});
    EXPECT_EQ(answer.body, "GET /line line ");
    co_await expect(401, "/private?access_token=" + token + "&access_token=" + token);
    co_await expect(401, "/private?access_token=" + token + "%0d%0ax-a:%201");
    co_await expect(401, "/private?access_token=" + token, {{"authorization", "Bearer wrong"}});
    for (const auto& [from, audience, status] : {std::tuple("tenant", "other", 200),
                                                 {"stranger", "shop", 401},
                                                 {"tenant", "third", 401},
                                                 {"tenant", "", 401}}) {
      const std::string other =
          co_await auth::sign_jwt(issuer.key, {.subject = "u"}, {.issuer = from, .audience = audience});
      co_await expect(status, "/private?access_token=" + other);
    }
  });
}

TEST_F(GatewayAuth, accepts_a_websocket_with_a_token_among_its_subprotocols) {
  run(kTokenPlaces, [this]() -> Task<> {
    // The service comes before its route, because the gateway learns of a later instance in its own time.
    co_await f->serve(
        "chat", http::websocket([](http::WebSocket& socket) { return socket.send("hello"); }, {.protocols = {"chat"}}));
    co_await f->reload_yaml(std::string(kTokenPlaces) +
                            "\n- {path: /chat, service: chat, auth: {any_of: [main, prefixed]}}");
    const std::string token = FakeIssuer::token(issuer.key);
    const std::string url = fmt::format("ws://{}/chat", f->address.to_string());
    using Offer = std::vector<std::string>;
    const std::pair<Offer, std::string> cases[] = {{{"bearer", token}, "bearer"},
                                                   {{"bearer", token, "chat"}, "chat"},
                                                   {{"chat", "token." + token}, "chat"},
                                                   {{"bearer", "wrong"}, ""},
                                                   {{"chat"}, ""}};
    for (const auto& [offer, chosen] : cases) {
      http::WebSocketClientOptions options;
      options.protocols = offer;
      const Result<http::WebSocket> socket = co_await http::WebSocket::connect(url, options).result();
      EXPECT_EQ(socket ? socket->protocol() : "", chosen);
    }
  });
}

TEST_F(GatewayAuth, authorizes_by_rule_and_denies_by_default) {
  run(kTokenRoutes, [this]() -> Task<> {
    const std::string member = bearer({.subject = "u", .scopes = {"read"}, .claims = {{"team", {"blue"}}}});
    const std::string admin = bearer({.subject = "a", .roles = {"admin"}});
    co_await expect(200, "/teams/blue", {{"authorization", member}});
    co_await expect(403, "/teams/red", {{"authorization", member}});
    co_await expect(200, "/teams/red", {{"authorization", admin}});
    co_await expect(401, "/teams/red");
    co_await expect(200, "/files/blue-plan", {{"authorization", member}});
    co_await expect(403, "/files/red-plan", {{"authorization", member}});
    co_await expect(403, "/forgotten", {{"authorization", admin}});
    co_await expect(200, "/public", {{"authorization", "Bearer wrong"}});
    co_await expect(200, "/optional");
    co_await expect(401, "/optional", {{"authorization", "Bearer wrong"}});
  });
}

TEST_F(GatewayAuth, removes_forged_headers_and_trailers_even_without_any_auth_settings) {
  const char* yaml = R"(
trusted_proxies: [127.0.0.1]
defaults: {request_headers: {set: {x-tenant: "{claim:tenant}"}, remove: [x-debug-*]}}
routes: [{path: /1, service: app, protocol: http1}, {path: /2, service: app, protocol: http2}])";
  run(yaml, [this]() -> Task<> {
    http::Headers fields;
    std::string names = "x-checksum";
    for (const char* name :
         {"X-Skerry-Auth-Subject", "x_skerry_auth_subject", "x.skerry-auth_roles", "x-skerry-auth-new"}) {
      co_await fields.add(name, "forged");
      names.append(", ").append(name);
    }
    http::Headers trailers = fields;
    for (const char* name : {"x-forwarded-for", "x_forwarded_proto", "true-client-ip", "x-original-url",
                             "x-http-method-override", "x-skerry-caller", "x-tenant", "x-debug-level"}) {
      co_await trailers.add(name, "forged");
      names.append(", ").append(name);
    }
    co_await fields.add("x.forwarded.for", "forged");
    co_await trailers.add("x-checksum", "kept");
    co_await fields.add("trailer", names);
    for (const Protocols protocols : all_protocols()) {
      // A small body arrives with its headers, and a large one is streamed.
      for (const std::size_t size : {1U, 300'000U}) {
        http::Client client({.protocol = protocols.in});
        http::RequestHead head = f->head("POST", protocols.out == http::Protocol::kHttp1 ? "/1" : "/2");
        head.headers = fields;
        http::Exchange exchange = co_await client.open(head);
        co_await exchange.write(std::string(size, '.'));
        co_await exchange.finish(trailers);
        co_await exchange.head();
        http::Body body = std::move(exchange).into_body();
        std::string seen = co_await body.read_all(kMaxFixtureBodyBytes);
        seen.erase(0, seen.find_first_not_of('.'));
        EXPECT_PRED_FORMAT2(IsSubstring, "[x-checksum: kept]", seen);
        EXPECT_PRED_FORMAT2(IsNotSubstring, "forged", seen);
      }
    }
  });
}

TEST_F(GatewayAuth, checks_passwords_beside_tokens_and_hides_them_from_the_service) {
  run(kTokenRoutes, [this]() -> Task<> {
    auth::PasswordHasher hasher({.cost = 4});
    const std::string hash = co_await hasher.hash("pass:word");
    co_await f->reload_yaml(R"(
routes: [{path: /, service: app, auth: {any_of: [main, staff]}}]
auth:
  main: {jwt: {issuer: "http://issuer", audience: shop}, timeout: 100s}
  staff: {basic: {users: {operator: {roles: [ops], password_hash: ')" +
                            hash + "'}}}}");
    Answer answer = co_await expect(200, "/", {{"authorization", "Basic " + base64_encode("operator:pass:word")}});
    EXPECT_PRED_FORMAT2(IsSubstring, "-subject: operator][x-skerry-auth-roles: ops]", answer.body);
    EXPECT_PRED_FORMAT2(IsNotSubstring, "authorization", answer.body);
    for (const char* wrong : {"operator:pass", "unknown:pass:word", "operator", ":"}) {
      answer = co_await expect(401, "/", {{"authorization", "Basic " + base64_encode(wrong)}});
      EXPECT_EQ(answer.headers.get_all("www-authenticate").at(1), R"(Basic realm="staff", charset="UTF-8")");
    }
    co_await expect(200, "/", {{"authorization", bearer({.subject = "u"})}});
  });
}

TEST_F(GatewayAuth, a_limit_by_the_header_of_hidden_credentials_counts_each_caller) {
  run(kTokenRoutes, [this]() -> Task<> {
    auth::PasswordHasher hasher({.cost = 4});
    const std::string hash = co_await hasher.hash("p");
    co_await f->reload_yaml(R"(
routes: [{path: /, service: app, auth: staff, rate_limit: {requests: 1, per: 1d, by: "header:Authorization"}}]
auth: {staff: {basic: {users: {a: &user {password_hash: ')" +
                            hash + "'}, b: *user}}}}");
    for (const int status : {200, 429}) {
      for (const char* pair : {"a:p", "b:p"})
        co_await expect(status, "/", {{"authorization", "Basic " + base64_encode(pair)}});
    }
  });
}

TEST_F(GatewayAuth, reaches_a_provider_that_is_a_service_under_mutual_tls) {
  const skerry::testing::CertificateAuthority authority;
  const net::TlsCertificate own = authority.issue({.names = {"issuer"}});
  with_gateway([&](Fixture* fixture) -> Task<> {
    f = fixture;
    http::Server server(issuer.handler(),
                        {.tls = *net::TlsServer::make({.certificates = {own}, .client_ca = authority.certificate()})});
    f->add_instance("issuer", co_await server.listen(http::testing::any_port()));
    f->base.upstream_tls = std::make_shared<net::internal::ServiceTlsClient>(
        *net::TlsClient::make({.ca = authority.certificate(), .certificate = own}));
    co_await f->start_yaml(R"(
auth: {main: {jwt: {issuer: "http://issuer", audience: shop}, timeout: 100s}}
routes: [{path: /, respond: {body: ok}, auth: main}])");
    co_await expect(200, "/", {{"authorization", bearer({.subject = "u"})}});
    co_await server.stop(std::chrono::seconds(0));
  });
}

TEST_F(GatewayAuth, identifies_callers_by_client_certificate) {
  const skerry::testing::CertificateAuthority authority;
  tls = *net::TlsServer::make({.certificates = {authority.issue({})},
                               .client_ca = authority.certificate(),
                               .client_certificate_optional = true});
  const char* yaml = R"(
auth: {mesh: {client_certificate: true}}
routes: [{path: /, service: app, auth: mesh, allow: {subjects: ["spiffe://shop/billing"]}}])";
  run(yaml, [&]() -> Task<> {
    const std::map<int, net::TlsCertificate> cases{
        {200, authority.issue({.names = {"spiffe://shop/billing"}})}, {403, authority.issue({})}, {401, {}}};
    for (const auto& [status, certificate] : cases) {
      http::Client client({.tls = *net::TlsClient::make({.ca = authority.certificate(), .certificate = certificate})});
      const http::Response response = co_await client.get("https://" + f->address.to_string());
      EXPECT_EQ(response.status, status);
    }
  });
}

/// Responds with the status in the Authorization header.
Task<http::Response> decide(http::Request request) {
  http::Response response = http::text("decided", std::stoi(std::string(*request.headers.get("authorization"))));
  EXPECT_EQ(request.headers.get("x-forwarded-uri"), "/a?b");
  EXPECT_EQ(request.headers.get("x-forwarded-method"), "GET");
  for (const char* name : {"remote-user", "location", "set-cookie", "x-internal"})
    co_await response.headers.add(name, "u");
  co_return std::move(response);
}

TEST_F(GatewayAuth, lets_an_external_service_decide_and_fails_closed) {
  const char* yaml = R"(
auth:
  sso:
    timeout: 100s
    forward: {url: "http://sso", subject_header: Remote-User, upstream_headers: [Remote-User, Remote-Groups]}
  slow: {forward: {url: "http://issuer"}, timeout: 20ms}
routes:
- {path: /a, service: app, auth: sso}
- {path: /slow, service: app, auth: slow}
- {path: /, service: app, auth: none})";
  run(yaml, [this]() -> Task<> {
    http::Server* service = co_await f->serve("sso", decide);
    Answer answer = co_await expect(
        200, "/a?b", {{"authorization", "200"}, {"remote_groups", "forged"}, {"x-forwarded-uri", "forged"}});
    for (const char* part : {"[remote-user: u]", "-subject: u]"}) EXPECT_PRED_FORMAT2(IsSubstring, part, answer.body);
    for (const char* part : {"forged", "x-internal"}) EXPECT_PRED_FORMAT2(IsNotSubstring, part, answer.body);
    EXPECT_EQ(answer.header("set-cookie"), "u");
    answer = co_await expect(200, "/", {{"remote-user", "forged"}});
    EXPECT_PRED_FORMAT2(IsNotSubstring, "forged", answer.body);
    for (const int status : {302, 401, 403}) {
      answer = co_await expect(status, "/a?b", {{"authorization", std::to_string(status)}});
      EXPECT_EQ(answer.body, "decided");
      EXPECT_EQ(answer.header("location"), "u");
      EXPECT_EQ(answer.header("x-internal"), "");
    }
    co_await expect(503, "/a?b", {{"authorization", "500"}});
    co_await service->stop(std::chrono::seconds(0));
    answer = co_await expect(503, "/a?b", {{"authorization", "200"}});
    EXPECT_PRED_FORMAT2(IsNotSubstring, "127.0.0.1", answer.body);
    issuer.hangs = true;
    co_await expect(503, "/slow");
  });
}

TEST(GatewayAuthSettings, mistakes_are_refused_without_quoting_secrets) {
  const std::array<const char*, 3> cases[] = {
      {"api_key: true", "auth: mian", "unknown provider"},
      {"api_key: true", "auth: {any_of: []}", "name a provider"},
      {"api_key: true", "auth: none, allow: {roles: [a]}", "needs a known caller"},
      {"api_key: true", "auth: {any_of: [main], optional: true}, allow: {roles: [a]}", "needs a known caller"},
      {"api_key: true", "auth: main, allow: {roles: []}", "empty rule"},
      {"api_key: true", "auth: main, allow: {subjects: ['{id}']}", "no parameter {id}"},
      {"api_key: true, client_certificate: true", "auth: main", "exactly one"},
      {"jwt: {issuer: shop}", "auth: main", "issuer: expected an http"},
      {"jwt: {issuer: shop, algorithms: [none]}", "auth: main", "algorithms"},
      {"jwt: {issuer: shop, secret: hidden}", "auth: none", "32 bytes"},
      {"jwt: {issuer: shop, public_keys: [hidden]}", "auth: main", "PEM"},
      {"basic: {users: {a: {password_hash: hidden}}}", "auth: main", "bcrypt"},
      {"client_certificate: true, also_from: {query: a}", "auth: main", "needs api_key"},
      {"api_key: true, also_from: {scheme: a}", "auth: main", "also set header"},
      {"oidc: {issuer: a, client_id: b, redirect_url: c, cookie_secret: hidden}", "auth: main", "32 bytes"}};
  for (const auto& [provider, route, problem] : cases) {
    const std::string refusal =
        refusal_of(fmt::format("auth: {{main: {{{}}}}}\nroutes: [{{path: /, service: a, {}}}]", provider, route));
    EXPECT_PRED_FORMAT2(IsSubstring, problem, refusal);
    EXPECT_PRED_FORMAT2(IsNotSubstring, "hidden", refusal);
  }
}

}  // namespace
TEST_F(GatewayAuth, a_write_with_a_token_in_its_query_invalidates_the_cache) {
  const std::string yaml = R"(
auth: {main: {jwt: {issuer: "http://issuer", audience: shop}, timeout: 100s, also_from: {query: access_token}}}
routes: [{path: /, service: public, auth: main, cache: {share_public: true}}])";
  run("routes: []", [&]() -> Task<> {
    co_await f->serve("public", [](http::Request) -> Task<http::Response> {
      http::Response response = http::text("a");
      co_await response.headers.set("cache-control", "public, max-age=600");
      co_return std::move(response);
    });
    co_await f->reload_yaml(yaml);
    const std::string target = "/?access_token=" + auth::FakeIssuer::token(issuer.key, {.subject = "ann"});
    co_await expect(200, target);
    EXPECT_TRUE((co_await expect(200, target)).header("cache-status").contains("hit"));
    EXPECT_EQ((co_await f->ask("POST", target)).status, 200);
    EXPECT_FALSE((co_await expect(200, target)).header("cache-status").contains("hit"));
  });
}

}  // namespace skerry::platform::gateway
