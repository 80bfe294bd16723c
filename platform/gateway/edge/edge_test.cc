// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/http/interim.h"

namespace skerry::platform::gateway {
namespace edge_test {

/// Lists the request's headers, and allows every origin.
Task<http::Response> list_headers(http::Request request) {
  std::string text = "\n";
  for (const auto [name, value] : request.headers) text += fmt::format("{}={}\n", name, value);
  http::Response response = http::text(std::move(text));
  response.headers.add_validated("access-control-allow-origin", "*");
  response.headers.add_validated("x-powered-by", "test");
  co_return std::move(response);
}

Task<Answer> preflight(Fixture* f, std::string target) {
  http::Request request = f->request("OPTIONS", std::move(target));
  request.headers.add_validated("origin", "https://shop.example");
  request.headers.add_validated("access-control-request-method", "PUT");
  return Fixture::ask(&f->client, std::move(request));
}

TEST(GatewayEdge, cors_policy_replaces_the_upstreams_and_covers_errors) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("up", list_headers);
    f->announce("down");
    co_await f->start_yaml(R"(
defaults: {cors: {origins: ["https://shop.example"], credentials: true, max_age: 1h}}
routes:
- {path_prefix: /up, service: up}
- {path_prefix: /down, service: down, methods: [GET, PUT]}
- {path_prefix: /post, service: up, methods: [POST]})");
    const std::pair<const char*, int> cases[] = {{"/up", 200}, {"/down", 503}, {"/post", 405}, {"/none", 404}};
    for (const auto& [target, status] : cases) {
      const Answer allowed = co_await f->get(target, {{"origin", "https://shop.example"}});
      EXPECT_EQ(allowed.status, status);
      EXPECT_EQ(allowed.header("access-control-allow-origin"), "https://shop.example") << target;
      EXPECT_EQ(allowed.header("access-control-allow-credentials"), "true");
      EXPECT_EQ(allowed.header("vary"), "origin");
      const Answer other = co_await f->get(target, {{"origin", "https://other.example"}});
      EXPECT_EQ(other.header("access-control-allow-origin"), "") << target;
    }
    const Answer answer = co_await preflight(f, "/down");
    EXPECT_EQ(answer.status, 204);
    EXPECT_EQ(answer.header("access-control-max-age"), "3600");
  });
}

TEST(GatewayEdge, header_rules_change_requests_and_responses) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("up", list_headers);
    co_await f->start_yaml(R"(routes:
- path: /items/{id}
  service: up
  request_headers:
    remove: [X-Debug-*]
    set: {X-User: "{subject}", x-item: "{param:id}", x-from: "{scheme} {client_address}!"}
    add: {x-list: two}
  response_headers: {remove: [x-powered-by], set: {nel: '{"max_age":1}'}})");
    const Answer answer = co_await f->get("/items/7", {{"x-user", "forged"},
                                                       {"x_user", "forged"},
                                                       {"x-debug-sql", "forged"},
                                                       {"x-list", "one"},
                                                       {"connection", "x-item"}});
    EXPECT_FALSE(answer.body.contains("forged")) << answer.body;
    for (const char* line : {"\nx-item=7\n", "\nx-from=http 127.0.0.1!\n", "\nx-list=one\n", "\nx-list=two\n"}) {
      EXPECT_TRUE(answer.body.contains(line)) << line << answer.body;
    }
    EXPECT_EQ(answer.header("x-powered-by"), "");
    const Answer split = co_await f->get("/items/7%0D%0Ax-skerry-auth-subject:forged");
    EXPECT_FALSE(split.body.contains("\nx-skerry-auth-subject")) << split.body;
    f->announce("up");
    const Answer failed = co_await f->get("/items/7");
    EXPECT_EQ(failed.status, 503);
    EXPECT_EQ(failed.header("nel"), R"({"max_age":1})");
  });
}

/// A forward-auth service whose credential does not look like one.
Task<http::Response> admit_caller(http::Request request) {
  const std::optional<std::string_view> caller = request.headers.get("x-caller");
  http::Response response(caller ? 200 : 401);
  if (caller) response.headers.add_validated("x-skerry-auth-subject", *caller);
  co_return std::move(response);
}

TEST(GatewayEdge, cors_runs_before_authentication_and_rules_and_cache_after_it) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("up", list_headers);
    co_await f->serve("door", admit_caller);
    co_await f->start_yaml(R"(
auth: {door: {forward: {url: "http://door/", request_headers: [x-caller]}}}
routes:
- path_prefix: /
  service: up
  auth: door
  cors: {origins: ["https://shop.example"]}
  cache: {default_ttl: 10m}
  request_headers: {remove: [x-*], set: {x-caller: "is {subject}"}})");
    EXPECT_EQ((co_await preflight(f, "/")).status, 204);
    for (const std::string caller : {"user-1", "user-2"}) {
      const Answer answer = co_await f->get("/", {{"x-caller", caller}});
      EXPECT_TRUE(answer.body.contains("\nx-caller=is " + caller)) << answer.body;
      EXPECT_TRUE(answer.body.contains("\nx-skerry-auth-subject=" + caller)) << answer.body;
    }
    const Answer refused = co_await f->get("/", {{"origin", "https://shop.example"}});
    EXPECT_EQ(refused.status, 401);
    EXPECT_EQ(refused.header("access-control-allow-origin"), "https://shop.example");
  });
}

TEST(GatewayEdge, refuses_unsafe_or_invalid_settings) {
  const std::pair<const char*, const char*> cases[] = {
      {"defaults: {request_headers: {set: {X-Skerry-Auth-Subject: '{host}'}}}", "the gateway manages"},
      {"defaults: {request_headers: {add: {x_skerry_auth_roles: admin}}}", "the gateway manages"},
      {"defaults: {response_headers: {set: {content-length: 1}}}", "the gateway manages"},
      {"defaults: {request_headers: {set: {x-a: '{header:x-b}'}}}", "unknown variable"},
      {R"(defaults: {request_headers: {set: {x-a: "a\nb"}}})", "control characters"},
      {"defaults: {request_headers: {remove: [a b]}}", "not a header name"},
      {"defaults: {cors: {origins: ['*'], credentials: true}}", "list the origins"},
      {"defaults: {cors: {origins: ['https://shop.example/']}}", "not an origin"},
      {"defaults: {cors: {origins: ['*'], methods: [a b]}}", "not a method"},
      {"proxy_protocol: {from: [balancer]}", "expected an IP address"},
      {"proxy_protocol: {from: []}", "at least one"},
      {"tls: {cert: a, key: b, client_cert_optional: true}", "client_ca"},
      {"access_log: {max_files: 0}", "expected 1 to"},
  };
  for (const auto& [yaml, expected] : cases) {
    const std::string refusal = refusal_of(std::string(yaml) + "\nroutes: [{path_prefix: /, service: up}]");
    EXPECT_TRUE(refusal.contains(expected)) << yaml << ": " << refusal;
  }
}

Task<http::Response> hint_then_respond(Event* seen) {
  http::ResponseHead hints{.status = 103};
  hints.headers.add_validated("link", "</a.css>; rel=preload");
  EXPECT_TRUE(http::send_interim(hints));
  co_await seen->wait();
  co_return http::text("page");
}

TEST(GatewayEdge, early_hints_arrive_before_the_response_exists) {
  for (const Protocols protocols : all_protocols()) {
    Event seen;
    with_gateway([&](Fixture* f) -> Task<> {
      co_await f->serve("up", [&](http::Request&&) { return hint_then_respond(&seen); });
      const std::string protocol = protocols.out == http::Protocol::kHttp1 ? "http1" : "http2";
      co_await f->start_yaml(
          "routes: [{path_prefix: /quiet, service: up, interim_responses: false}, {path_prefix: /, service: up, "
          "protocol: " +
          protocol + "}]");
      http::Client client({.protocol = protocols.in});
      std::string hints;
      const http::InterimObserver observer([&](const http::ResponseHead& head) {
        hints += fmt::format("{} {}", head.status, head.headers.get("link").value_or(""));
        seen.set();
      });
      for (const char* target : {"/", "/quiet"}) {
        const Answer answer = co_await Fixture::ask(&client, f->request("GET", target));
        EXPECT_EQ(answer.body + answer.header("link"), "page");
        EXPECT_EQ(hints, "103 </a.css>; rel=preload");
      }
    });
  }
}

}  // namespace edge_test

}  // namespace skerry::platform::gateway
