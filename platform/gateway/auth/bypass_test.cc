// SPDX-License-Identifier: Apache-2.0
//
// Routing, rewrites and header rules must not lead a request around its route's access rules.
#include <boost/json/value.hpp>

#include "platform/gateway/settings.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/auth/testing/fake_issuer.h"
#include "skerry/config/yaml.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// As a forward auth service, takes the Authorization header for the subject. As an upstream, lists the header values.
Task<http::Response> vouch_and_echo(http::Request request) {
  std::string values;
  for (const auto [name, value] : request.headers) values.append(value).append("\n");
  http::Response response = http::text(std::move(values));
  co_await response.headers.add("x-skerry-auth-subject", request.headers.get("authorization").value_or("a"));
  co_return std::move(response);
}

struct Probe {
  int status = 0;
  std::string target;
  http::Headers::Field header = {"accept", "*/*"};
};

void expect_probes(const std::string& routes, const std::vector<Probe>& probes) {
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("app", vouch_and_echo);
    co_await f->start_yaml(R"(
default_access: deny
defaults: {service: app}
auth:
  sso:
    timeout: 100s
    forward: {url: "http://app", request_headers: [authorization, x-tenant], upstream_headers: [x-tenant]}
routes: )" + routes);
    for (const Probe& probe : probes) {
      const Answer answer = co_await f->get(probe.target, {probe.header});
      EXPECT_EQ(answer.status, probe.status) << probe.target << ' ' << probe.header.name << ": " << answer.body;
      EXPECT_FALSE(answer.body.contains("forged")) << probe.header.name;
    }
  });
}

TEST(GatewayBypass, a_query_cannot_replace_an_authorized_parameter) {
  std::vector<Probe> probes{{200, "/a?page=user_id&user_ids=1&%"}, {403, "/b"}};
  for (const std::string name : {"user_id", "USER_ID", "user.id", "user%5Bid", "%75ser_id", "+user_id", "user_id%5B%5D",
                                 "user_id%00%", "x;user_id"})
    probes.push_back({400, "/a?" + name + "=b"});
  expect_probes(R"([{path: "/{id}", auth: sso, allow: {subjects: ["{id}"]}, rewrite: {path: "/u?user_id={id}"}}])",
                probes);
}

TEST(GatewayBypass, an_ambiguous_parameter_does_not_prove_ownership) {
  expect_probes(R"([{path: "/{id}/**", auth: sso, allow: {subjects: ["{id}"]}}])",
                {{200, "/a/x;y"},
                 {200, "/a%3Bb/x", {"authorization", "a;b"}},
                 {403, "/a;b/x", {"authorization", "a;b"}},
                 {403, "/a%2Fb/x", {"authorization", "a/b"}}});
}

TEST(GatewayBypass, a_method_override_cannot_change_the_route) {
  expect_probes("[{path: /, methods: [GET, POST], auth: none}, {path: /, methods: [DELETE], auth: sso}]",
                {{200, "/", {"x-http-method-override", "POST"}},
                 {400, "/", {"x-http-method-override", "DELETE"}},
                 {400, "/", {"x_http_method", "delete"}},
                 {400, "/", {"x-method-override", "PUT"}}});
}

TEST(GatewayBypass, a_method_override_cannot_name_a_method_that_no_route_allows) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", vouch_and_echo);
    co_await f->start_yaml("routes: [{path: /, methods: [GET, POST], service: app}]");
    EXPECT_EQ((co_await f->get("/", {{"x-http-method-override", "POST"}})).status, 200);
    EXPECT_EQ((co_await f->get("/", {{"x-http-method-override", "DELETE"}})).status, 400);
  });
}

TEST(GatewayBypass, another_spelling_cannot_replace_the_value_that_chose_a_route) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml(R"(
defaults: {respond: {body: ok}}
routes: [{path: /, match_query: {op: view}}, {path: /, match_headers: {x-op: view}}])");
    EXPECT_EQ((co_await f->get("/?op=view&op=view&top=op")).status, 200);
    for (const std::string name : {"OP", "+op", "op%00", "op%5B%5D", "x;op"})
      EXPECT_EQ((co_await f->get("/?op=view&" + name + "=delete")).status, 400) << name;
    EXPECT_EQ((co_await f->get("/", {{"x-op", "view"}, {"x.op", "delete"}})).status, 400);
    EXPECT_EQ((co_await f->get("/", {{"x.op", "view"}})).status, 404);
  });
}

TEST(GatewayBypass, letter_case_does_not_avoid_the_default_denial) {
  expect_probes("[{path_prefix: /, auth: none}, {path_prefix: /admin}]",
                {{200, "/Other"}, {403, "/admin"}, {400, "/ADMIN"}});
}

TEST(GatewayBypass, replaced_headers_are_removed_in_every_spelling) {
  expect_probes(
      R"([{path: /, auth: sso, request_headers: {set: {x-user: "{subject}"}}}])",
      {{200, "/", {"x.user", "forged"}}, {200, "/", {"x-tenant", "forged"}}, {200, "/", {"x_tenant", "forged"}}});
}

TEST(GatewayBypass, a_session_has_only_the_scopes_that_the_provider_reports) {
  auth::FakeIssuer issuer;
  const auto cookie_of = [](const Answer& answer) {
    const std::string line = answer.header("set-cookie");
    return line.substr(0, line.find(';'));
  };
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("issuer", issuer.handler());
    co_await f->start_yaml(R"(
routes: [{path: /, respond: {body: ok}, auth: web, allow: {scopes: [admin]}}]
auth:
  web:
    timeout: 100s
    oidc: {issuer: "http://issuer", client_id: shop, redirect_url: "https://shop.example/callback",
           scopes: [openid, admin], cookie_secret: 0123456789abcdef0123456789abcdef})");
    for (const std::string_view granted : {"", R"(,"scope":"openid admin")"}) {
      Answer answer = co_await f->get("/", {{"accept", "text/html"}});
      const http::Uri location = co_await http::Uri::parse(answer.header("location"));
      const http::Query query = co_await http::Query::parse(location.query);
      const auth::Identity user{.subject = "user-1", .claims = {{"nonce", {std::string(*query.get("nonce"))}}}};
      issuer.set("/token", fmt::format(R"({{"id_token":"{}"{}}})", auth::FakeIssuer::token(issuer.key, user), granted));
      answer = co_await f->get(fmt::format("/callback?state={}&code=c", *query.get("state")),
                               {{"cookie", cookie_of(answer)}});
      answer = co_await f->get("/", {{"cookie", cookie_of(answer)}});
      EXPECT_EQ(answer.status, granted.empty() ? 403 : 200);
    }
  });
}

TEST(GatewayBypass, a_session_keeps_the_elements_of_an_array_apart) {
  auth::FakeIssuer issuer;
  const auto cookie_of = [](const Answer& answer) {
    const std::string line = answer.header("set-cookie");
    return line.substr(0, line.find(';'));
  };
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("issuer", issuer.handler());
    co_await f->start_yaml(R"(
routes: [{path: "/{org}", respond: {body: ok}, auth: web, allow: {claims: {orgs.id: ["{org}"], orgs.role: [admin]}}}]
auth:
  web:
    timeout: 100s
    oidc: {issuer: "http://issuer", client_id: shop, redirect_url: "https://shop.example/oauth2/callback",
           session_claims: [orgs.id, orgs.role], cookie_secret: 0123456789abcdef0123456789abcdef})");
    Answer answer = co_await f->get("/mine", {{"accept", "text/html"}});
    const http::Uri location = co_await http::Uri::parse(answer.header("location"));
    const http::Query query = co_await http::Query::parse(location.query);
    const std::string claims =
        fmt::format(R"({{"iss": "http://issuer", "aud": "shop", "sub": "u", "exp": 7e9, "nonce": "{}",
      "orgs": [{{"id": "mine", "role": "admin"}}, {{"id": "theirs", "role": "viewer"}}]}})",
                    *query.get("nonce"));
    issuer.set("/token", fmt::format(R"({{"id_token":"{}"}})", *auth::sign_claims(issuer.key, claims)));
    answer = co_await f->get(fmt::format("/oauth2/callback?state={}&code=c", *query.get("state")),
                             {{"cookie", cookie_of(answer)}});
    const std::string session = cookie_of(answer);
    EXPECT_EQ((co_await f->get("/mine", {{"cookie", session}})).status, 200);
    EXPECT_EQ((co_await f->get("/theirs", {{"cookie", session}})).status, 403);
  });
}

TEST(GatewayBypass, a_provider_can_demand_a_kind_of_token) {
  const std::string secret(32, 's');
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->start_yaml(fmt::format(R"(
auth:
  marked: {{jwt: {{issuer: i, secret: {0}, required_claims: {{token_use: access}}}}}}
  typed: {{jwt: {{issuer: i, secret: {0}, token_type: at+jwt}}}}
defaults: {{respond: {{body: ok}}}}
routes: [{{path: /marked, auth: marked}}, {{path: /typed, auth: typed}}])",
                                       secret));
    for (const std::string use : {"access", "id"}) {
      const std::string token =
          "Bearer " + *auth::sign_jwt(*auth::Key::from_secret(secret),
                                      {.subject = "u", .claims = {{"token_use", {use}}}}, {.issuer = "i"});
      EXPECT_EQ((co_await f->get("/marked", {{"authorization", token}})).status, use == "access" ? 200 : 401);
      EXPECT_EQ((co_await f->get("/typed", {{"authorization", token}})).status, 401);
    }
  });
}

TEST(GatewayBypass, any_caller_may_use_a_route_that_drops_the_default_rules) {
  expect_probes("[{path: /, auth: sso, allow: any}]", {{200, "/"}});
}

TEST(GatewayBypass, a_value_that_came_out_empty_is_refused) {
  const std::pair<const char*, std::string_view> cases[] = {
      {"defaults: {auth: a}\nroutes: [{path: /, auth: }]", "auth has no value"},
      {"defaults: {allow: {roles: [a]}}\nroutes: [{path: /, allow: }]", "allow has no value"},
      {"defaults: {auth: }\nroutes: [{path: /a}, {path: /b}]", "gateway.defaults.auth: the key has no value"},
      {"routes: [{path: /, auth: }]", "routes[0].auth: the key has no value"},
      {"routes: [{path: /, allow: {scopes: [a], roles: }}]", "allow.roles: the key has no value"},
      {"routes: [{path: /, rate_limit: }]", "rate_limit: the key has no value"},
      {"default_access: ", "default_access: the key has no value"},
      {"tls: {cert: a.crt, key: a.key, client_ca: ''}", "client_ca is empty"},
      {"routes: [{path: /, hosts: []}]", "hosts is empty"},
      {"routes: [{path: /, match_headers: {}}]", "match_headers is empty"},
      {"auth: {a: {introspection: {url: 'http://a', client_id: a, client_secret: a, audience: ''}}}",
       "audience is empty"}};
  for (const auto& [yaml, expected] : cases)
    EXPECT_TRUE(refusal_of(yaml).contains(expected)) << yaml << ": " << refusal_of(yaml);
}

TEST(GatewayBypass, a_setting_that_is_probably_a_mistake_gets_a_warning) {
  const std::pair<const char*, std::string_view> cases[] = {
      {"auth: {a: {forward: {url: 'http://a', request_headers: [Host]}}}", "cannot be passed on"},
      {"routes: [{path: /, cors: {origins: ['*'], allowed_headers: [x-*]}}]", "as a pattern"},
      {"trusted_proxies: [127.0.0.1]\nroutes: [{path: /, match_headers: {X-Forwarded-Proto: https}}]", ""},
      {"trusted_proxies: [127.0.0.1]\nroutes: [{path: /, match_headers: {X-Real-IP: 10.*}}]", "never matches"},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [cf-connecting-ip]", "count as one"},
      {"routes: [{path: /, match_headers: {X-Real-IP: 10.*}}]", "routes[0] never matches"},
      {"routes: [{path: /, timeouts: {first_byte: 1m}}]", "raise deadline_ms"},
      {"routes: [{path: /, timeouts: {first_byte: 1m}, deadline_ms: 90000}]", ""},
      {"routes: [{path: /, quota: {requests: 1, by: 'header:X-Forwarded-For'}}]", "by: address"},
      {"routes: [{path: /, quota: {requests: 1, by: 'header:X-Real-IP'}}]", "set trusted_proxies to its addresses"},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-forwarded-for]\n"
       "routes: [{path: /, quota: [{requests: 1, by: 'header:Forwarded'}, {requests: 1, by: "
       "'header:X-Forwarded-For'}]}]",
       "a limit by forwarded ignores that header"},
      {"max_request_line_bytes: 40KiB", "includes the request line"},
      {"routes: [{path: /, allow: {claims: {email: ['*@a.example']}}}]", "compared literally"},
      {"routes: [{path: '/{id}', allow: {subjects: ['user:{id}', '{id}']}}]", "compared literally"},
      {"routes: [{path: /, allow: {scopes: [read write]}}]", "taken for one scope"},
      {"defaults: {auth: a, allow: {roles: [a]}, cache: true}\nroutes: [{path: /, auth: none, allow: any, cache: "
       "null}]",
       ""},
      {"routes: ", ""}};
  for (const auto& [yaml, expected] : cases) {
    std::vector<std::string> warnings;
    const Result<GatewayOptions> read = read_settings(*config::parse_yaml_as_strings(yaml), {.warnings = &warnings});
    ASSERT_TRUE(read) << read.error().message();
    ASSERT_EQ(warnings.size(), expected.empty() ? 0U : 1U) << yaml;
    EXPECT_TRUE(expected.empty() || warnings.front().contains(expected)) << warnings.front();
  }
}

TEST(GatewayBypass, settings_that_only_seem_to_protect_are_refused) {
  const std::pair<const char*, std::string_view> cases[] = {
      {"{path: /, allow: []}", "empty rule"},
      {"{path: /, allow: false}", "empty rule"},
      {"{path: /, allow: {scopes: [a], subjects: []}}", "empty rule"},
      {"{path: /, allow: null}", "has no value"},
      {"{path: /, match_headers: {X-Skerry-Auth-Roles: admin}}", "forged"},
      {"{path_prefix: /admin}, {auth: none}", "could bypass"},
      {"{path_prefix: /admin, allow: {roles: [a]}}, {service: app}", "could bypass"},
      {"{path_prefix: /admin, allow: {roles: [a]}}, {allow: {roles: [a]}}", ""},
      {"{path_prefix: /admin}, {service: other, auth: none}", ""},
      {"{path_prefix: /public, auth: none}, {service: app}", ""}};
  for (const auto& [routes, problem] : cases) {
    const std::string refusal = refusal_of(
        fmt::format("auth: {{keys: {{api_key: true}}}}\ndefaults: {{service: app, auth: keys}}\nroutes: [{}]", routes));
    EXPECT_TRUE(problem.empty() ? refusal.empty() : refusal.contains(problem)) << routes << ": " << refusal;
  }
}

}  // namespace

}  // namespace skerry::platform::gateway
