// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/auth/password.h"
#include "skerry/auth/testing/fake_issuer.h"
#include "skerry/base/encoding.h"
#include "skerry/http/uri.h"
#include "skerry/net/internal/service_tls_client.h"
#include "skerry/testing/certificate_authority.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace {

using auth::FakeIssuer;
using ::testing::IsNotSubstring;
using ::testing::IsSubstring;

Task<http::Response> list_fields(http::Request request) {
  std::string text = co_await request.body.read_all(kMaxFixtureBodyBytes);
  for (const auto [name, value] : request.headers) text += fmt::format("[{}: {}]", name, value);
  for (const auto [name, value] : request.body.trailers()) text += fmt::format("[{}: {}]", name, value);
  co_return http::text(std::move(text));
}

class GatewayAuth : public ::testing::Test {
 protected:
  void run(const std::string& yaml, const std::function<Task<>()>& body) {
    with_gateway(
        [&](Fixture* fixture) -> Task<> {
          f = fixture;
          f->base.server.tls = tls;
          co_await f->serve("app", list_fields);
          co_await f->serve("issuer", issuer.handler());
          co_await f->start_yaml(yaml);
          co_await body();
        },
        2);
  }
  /// Follows no redirects.
  Task<Answer> expect(int status, std::string target, std::initializer_list<http::Headers::Field> headers = {},
                      std::source_location caller = std::source_location::current()) const {
    http::Request request = f->request("GET", std::move(target));
    for (const auto& [name, value] : headers) co_await request.headers.add(name, value);
    http::Client client({.redirects = {.max = 0}});
    Answer answer = co_await Fixture::ask(&client, std::move(request));
    EXPECT_EQ(answer.status, status) << "line " << caller.line() << ": " << answer.body;
    co_return std::move(answer);
  }
  std::string bearer(const auth::Identity& identity) const {
    return "bearer " + FakeIssuer::token(issuer.key, identity);
  }

  FakeIssuer issuer;
  std::shared_ptr<net::TlsServer> tls;
  Fixture* f = nullptr;
};

constexpr const char* kTokenRoutes = R"(
default_access: deny
auth: {main: {jwt: {issuer: "http://issuer", audience: shop}, forward_claims: [team], timeout: 100s}}
routes:
- {path: /private, service: app, auth: main}
- {path: /public, service: app, auth: none}
- {path: /forgotten, service: app}
- {path: /optional, service: app, auth: {any_of: [main], optional: true}}
- {path: "/teams/{t}", service: app, auth: main, allow: [{scopes: [read], claims: {team: ["{t}"]}}, {roles: [admin]}]}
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

TEST_F(GatewayAuth, authorizes_by_rule_and_denies_by_default) {
  run(kTokenRoutes, [this]() -> Task<> {
    const std::string member = bearer({.subject = "u", .scopes = {"read"}, .claims = {{"team", {"blue"}}}});
    const std::string admin = bearer({.subject = "a", .roles = {"admin"}});
    co_await expect(200, "/teams/blue", {{"authorization", member}});
    co_await expect(403, "/teams/red", {{"authorization", member}});
    co_await expect(200, "/teams/red", {{"authorization", admin}});
    co_await expect(401, "/teams/red");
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
routes: [{path: /a, service: app, auth: sso}, {path: /slow, service: app, auth: slow}, {path: /, service: app}])";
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
      {"api_key: true", "allow: {roles: [a]}", "needs a known caller"},
      {"api_key: true", "auth: {any_of: [main], optional: true}, allow: {roles: [a]}", "needs a known caller"},
      {"api_key: true", "auth: main, allow: {roles: []}", "empty rule"},
      {"api_key: true", "auth: main, allow: {subjects: ['{id}']}", "no parameter {id}"},
      {"api_key: true, client_certificate: true", "auth: main", "exactly one"},
      {"jwt: {issuer: shop}", "auth: main", "issuer: expected an http"},
      {"jwt: {issuer: shop, algorithms: [none]}", "auth: main", "algorithms"},
      {"jwt: {issuer: shop, secret: hidden}", "auth: none", "32 bytes"},
      {"jwt: {issuer: shop, public_keys: [hidden]}", "auth: main", "PEM"},
      {"basic: {users: {a: {password_hash: hidden}}}", "auth: main", "bcrypt"},
      {"oidc: {issuer: a, client_id: b, redirect_url: c, cookie_secret: hidden}", "auth: main", "32 bytes"}};
  for (const auto& [provider, route, problem] : cases) {
    const std::string refusal =
        refusal_of(fmt::format("auth: {{main: {{{}}}}}\nroutes: [{{path: /, service: a, {}}}]", provider, route));
    EXPECT_PRED_FORMAT2(IsSubstring, problem, refusal);
    EXPECT_PRED_FORMAT2(IsNotSubstring, "hidden", refusal);
  }
}

class GatewayLogin : public GatewayAuth {
 protected:
  static std::string settings(const std::string& more = "") {
    return R"(
routes: [{path_prefix: /, service: app, auth: web}, {path: /public, service: app}]
auth:
  web:
    timeout: 100s
    oidc:
      issuer: http://issuer
      client_id: shop
      redirect_url: https://shop.example/callback
      cookie_secret: 0123456789abcdef0123456789abcdef
      )" + more;
  }
  static std::string first_cookie(const Answer& answer) {
    const std::string line = answer.header("set-cookie");
    return line.substr(0, line.find(';'));
  }
  void issue(const auth::Claims& claims) {
    issuer.set("/token",
               R"({"id_token":")" + FakeIssuer::token(issuer.key, {.subject = "user-1", .claims = claims}) + "\"}");
  }
  Task<> start_login(std::string target = "/") {
    const Answer answer =
        co_await expect(303, std::move(target), {{"accept", "text/html"}, {"x-forwarded-host", "other.example"}});
    const http::Uri location = co_await http::Uri::parse(answer.header("location"));
    const http::Query query = co_await http::Query::parse(location.query);
    pending = first_cookie(answer);
    callback = fmt::format("/callback?state={}&code=c", *query.get("state"));
    nonce = *query.get("nonce");
    issue({{"nonce", {nonce}}});
  }

  std::string pending, callback, nonce;
};

TEST_F(GatewayLogin, a_session_works_only_from_its_own_origin_and_never_reaches_a_service) {
  run(settings(), [this]() -> Task<> {
    co_await expect(401, "/");
    co_await start_login("/@other.example?next=//other.example");
    Answer answer = co_await expect(303, callback, {{"cookie", pending}});
    EXPECT_EQ(answer.header("location"), "https://shop.example/@other.example?next=//other.example");
    for (const char* part : {"__Host-", "Secure", "HttpOnly", "SameSite=Lax"})
      EXPECT_PRED_FORMAT2(IsSubstring, part, answer.header("set-cookie"));
    const std::string session = first_cookie(answer);
    for (const char* path : {"/public", "/"}) {
      answer = co_await expect(
          200, path,
          {{"cookie", "a=1; " + session}, {"cookie", pending + "; b=2"}, {"origin", "https://shop.example"}});
      EXPECT_PRED_FORMAT2(IsSubstring, "[cookie: a=1; b=2]", answer.body);
    }
    EXPECT_PRED_FORMAT2(IsSubstring, "-subject: user-1]", answer.body);
    co_await expect(403, "/", {{"cookie", session}, {"origin", "https://blog.shop.example"}});
    co_await expect(401, "/", {{"cookie", session + "A"}});
    co_await expect(403, "/oauth2/logout", {{"sec-fetch-site", "cross-site"}});
    answer = co_await expect(303, "/oauth2/logout?redirect=https://other.example");
    EXPECT_EQ(answer.header("location"), "https://shop.example/");
    EXPECT_EQ(first_cookie(answer), "__Host-skerry-auth-web=");
  });
}

TEST_F(GatewayLogin, the_callback_checks_state_issuer_nonce_and_userinfo) {
  run(settings("userinfo: true"), [this]() -> Task<> {
    issuer.set("/userinfo", R"({"sub":"user-1"})");
    co_await start_login();
    const std::string other = pending;
    co_await start_login();
    co_await expect(401, callback);
    co_await expect(401, callback, {{"cookie", other}});
    co_await expect(401, callback, {{"cookie", pending.substr(0, pending.find('=')) + other.substr(other.find('='))}});
    co_await expect(401, callback + "&iss=other", {{"cookie", pending}});
    co_await expect(403, callback.substr(0, callback.find('&')) + "&error=access_denied", {{"cookie", pending}});
    EXPECT_EQ(issuer.calls("/token"), 0);
    issue({{"nonce", {"other"}}});
    co_await expect(401, callback, {{"cookie", pending}});
    issue({{"nonce", {nonce}}, {"azp", {"other"}}});
    co_await expect(401, callback, {{"cookie", pending}});
    issuer.set("/token", "");
    co_await expect(503, callback, {{"cookie", pending}});
    issue({{"nonce", {nonce}}});
    co_await expect(303, callback, {{"cookie", other + "; " + pending}});
    issuer.set("/userinfo", R"({"sub":"user-2"})");
    co_await expect(401, callback, {{"cookie", pending}});
  });
}

TEST_F(GatewayLogin, cookies_are_limited_in_number_size_and_lifetime) {
  run(settings(), [this]() -> Task<> {
    std::string abandoned;
    for (int i = 0; i < 4; ++i) {
      co_await start_login();
      abandoned += pending + "; ";
    }
    Answer answer = co_await expect(303, "/", {{"accept", "text/html"}, {"cookie", abandoned}});
    EXPECT_TRUE(
        answer.headers.get_all("set-cookie").back().starts_with(abandoned.substr(0, abandoned.find('=')) + "=;"));
    issue({{"nonce", {nonce}}, {"picture", {std::string(5000, 'p')}}});
    answer = co_await expect(500, callback, {{"cookie", pending}});
    EXPECT_PRED_FORMAT2(IsSubstring, "session_claims", answer.body);
    co_await f->reload_yaml(settings("session_claims: [email]\n      session_lifetime: 1s"));
    answer = co_await expect(303, callback, {{"cookie", pending}});
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> {
          const Answer later = co_await f->get("/", {{"cookie", first_cookie(answer)}});
          co_return later.status == 401;
        },
        {.poll_interval = std::chrono::milliseconds(20)});
  });
}

}  // namespace

}  // namespace skerry::platform::gateway
