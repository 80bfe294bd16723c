// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/explain.h"

#include "platform/gateway/testing/auth_fixture.h"

namespace skerry::platform::gateway {
namespace explain_test {

Task<std::string> explained(Fixture* f, std::string yaml, std::string method, std::string target,
                            http::Headers headers = {}) {
  GatewayOptions options = co_await f->options_of(yaml);
  co_return co_await explain(std::move(options), {.head = {method, target, "shop.example", "http", headers}});
}

void expect_parts(const std::string& text, std::initializer_list<std::string_view> parts) {
  std::size_t from = 0;
  for (const std::string_view part : parts) {
    from = text.find(part, from);
    ASSERT_NE(from, std::string::npos) << part << " is missing or out of order in\n" << text;
  }
}

TEST(GatewayExplain, explains_a_route_with_rules_to_a_caller_without_credentials) {
  with_gateway([](Fixture* f) -> Task<> {
    const std::string yaml = R"(
auth: {main: {client_certificate: true}}
routes: [{path: /, service: app, auth: main, allow: {scopes: [orders]}}])";
    expect_parts(co_await explained(f, yaml, "GET", "/"), {"auth", "answers 401", "allow", "need a known caller"});
  });
}

TEST(GatewayExplain, says_why_each_other_route_loses) {
  with_gateway([](Fixture* f) -> Task<> {
    const std::string text = co_await explained(f, R"(
defaults: {service: app}
routes:
  - {name: far, path_prefix: /other}
  - {name: taken, path: "/orders/{id}"}
  - {name: wide, path_prefix: /}
  - {name: host, path_prefix: /orders, hosts: [admin.example], methods: [PUT]}
  - {name: header, path: /orders/7, match_headers: {x-a: s3cret}, match_query_regex: {v: '[0-9]'}}
  - {name: regex, path_prefix: /orders, path_regex: '/orders/[a-z]+'}
  - {service: rest})",
                                                "GET", "/orders/7?v=x");
    expect_parts(
        text, {"takes the route taken\n  id = 7", "wide", "less specific", "host",
               "the host is not admin.example; the method is not PUT", "header",
               "the header x-a is missing; the query parameter v has another value", "far", "not below /other", "regex",
               "does not match path_regex", "app receives, over HTTP/2", "the paths that rest advertises"});
    EXPECT_FALSE(text.contains("s3cret"));
    const std::string one = "routes: [{path_prefix: /, methods: [GET], service: app}]";
    expect_parts(co_await explained(f, one, "PUT", "/"), {"takes no route", "answers 405", "No upstream"});
    expect_parts(co_await explained(f, one, "GET", "/metrics"), {"needs admin_paths", "answers 404"});
    expect_parts(co_await explained(f, one, "GET", "/a/../b"), {"refused before", "answers 400"});
    expect_parts(co_await explained(f, one, "GET", "/" + std::string(9000, 'a')), {"gets 414"});
    const std::string cached = "routes: [{path: /, service: app}, {path: /a, service: app, cache: true}]";
    EXPECT_FALSE((co_await explained(f, cached, "GET", "/")).contains("cache"));
  });
}

TEST(GatewayExplain, shows_the_head_that_the_upstream_really_gets_and_sends_nothing) {
  with_gateway([](Fixture* f) -> Task<> {
    std::vector<std::string> received;
    for (const char* name : {"app", "canary", "shadow"}) {
      co_await f->serve(name, [&](http::Request request) -> Task<http::Response> {
        std::string head = fmt::format("  {} {}\n  host: {}\n", request.method, request.target, request.authority);
        for (const auto [key, value] : request.headers) {
          if (key != "traceparent" && key != "tracestate") head += fmt::format("  {}: {}\n", key, value);
        }
        received.push_back(head);
        co_return http::text("");
      });
    }
    const std::string route = R"(routes:
  - path_prefix: /api
    service: app
    rewrite: {prefix: /v2, mount: true}
    request_headers: {set: {x-team: shop}}
    rate_limit: {requests: 1, per: 1h}
    split: {service: canary, percent: 100})";
    const http::Headers headers = headers_of({{"x-request-id", "r1"}, {"x-forwarded-for", "10.0.0.1"}});
    const std::string text =
        co_await explained(f, route + "\n    mirror: {service: shadow}", "GET", "/api/a?b", headers);
    expect_parts(text, {"limits", "not run here", "rewrite", "request_headers", "mirror", "split", "forward",
                        "canary receives"});
    co_await f->start_yaml(route);
    (void)co_await f->get("/api/a?b",
                          {{"host", "shop.example"}, {"x-request-id", "r1"}, {"x-forwarded-for", "10.0.0.1"}});
    EXPECT_EQ(received, std::vector{text.substr(text.find("  GET /v2/a?b"))});
  });
}

TEST(GatewayExplain, goes_on_after_missing_credentials_and_hides_secrets) {
  auth::FakeIssuer issuer;
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("issuer", issuer.handler());
    const std::string token = "Bearer " + auth::FakeIssuer::token(issuer.key, {.subject = "ann"});
    const std::string yaml =
        "auth: {keys: {jwt: {issuer: 'http://issuer', audience: shop}}}"
        R"(
default_access: allow
routes:
  - {path: /, service: app, auth: keys, request_headers: {set: {x-upstream-token: s3cret}}}
  - {path: /office, service: app, allow_addresses: [10.0.0.0/8]}
  - {path: /old, redirect: /new})";
    expect_parts(co_await explained(f, yaml, "GET", "/"),
                 {"auth", "answers 401", "With valid credentials, app", "x-upstream-token: (hidden)"});
    expect_parts(co_await explained(f, yaml, "GET", "/", headers_of({{"authorization", token}})),
                 {"\napp receives", "subject: ann"});
    expect_parts(co_await explained(f, yaml, "GET", "/office"), {"addresses", "answers 403", "No upstream"});
    expect_parts(co_await explained(f, yaml, "GET", "/old"), {"answers 302, to /new", "No upstream"});
  });
}

}  // namespace explain_test
}  // namespace skerry::platform::gateway
