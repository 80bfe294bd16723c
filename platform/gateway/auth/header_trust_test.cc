// SPDX-License-Identifier: Apache-2.0
//
// Who may tell an upstream, or the gateway's own rules, where a request came from and where it was going.
#include "platform/gateway/testing/gateway_fixture.h"

namespace skerry::platform::gateway {
namespace header_trust_test {

/// Returns the request's headers with the prefix "seen-", and admits it as a forward auth service.
Task<http::Response> reflect(http::Request request) {
  http::Response response(200);
  for (const auto [name, value] : request.headers) response.headers.add_validated(fmt::format("seen-{}", name), value);
  response.headers.add_validated("seen-host", request.authority);
  response.headers.add_validated("x-forwarded-user", "verified");
  co_return std::move(response);
}

void with_reflection(const std::string& yaml, const FixtureBody& body) {
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("app", reflect);
    co_await f->start_yaml(yaml);
    co_await body(f);
  });
}

/// The names under which "forged" arrived.
Task<std::string> forged_arrivals(Fixture* f, std::string target = "/") {
  http::Request request = f->request("GET", std::move(target));
  for (const char* name :
       {"x-forwarded-host", "x-forwarded-user", "x_forwarded_user", "forwarded", "x-original-url", "x_rewrite_url",
        "script_name", "path_info", "proxy", "true-client-ip", "x-client-dn", "x_client_dn"})
    request.headers.add_validated(name, "forged");
  const Answer answer = co_await Fixture::ask(&f->client, std::move(request));
  EXPECT_EQ(answer.status, 200) << answer.body;
  std::string names;
  for (const auto [name, value] : answer.headers) {
    if (value == "forged") names.append(name.substr(name.find('-') + 1)).append(" ");
  }
  co_return std::move(names);
}

TEST(GatewayHeaderTrust, only_listed_headers_from_a_trusted_proxy_arrive) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "x-client-dn x_client_dn "},
      {"trusted_proxies: [127.0.0.1]", "x-client-dn x_client_dn "},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-forwarded-for]", "x-client-dn x_client_dn "},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [X-Forwarded-User, x-original-url, x-client-dn]",
       "x-forwarded-user x-original-url x-client-dn "},
      {"trusted_proxies: [192.0.2.1]\ntrusted_headers: [x-forwarded-host, x-original-url, x-client-dn]", ""}};
  for (const auto& one : cases) {
    with_reflection(std::string(one.first) + "\nroutes: [{path: /, service: app}]",
                    [&](Fixture* f) -> Task<> { EXPECT_EQ(co_await forged_arrivals(f), one.second) << one.first; });
  }
}

TEST(GatewayHeaderTrust, the_forwarded_host_routes_only_where_it_is_listed) {
  const std::pair<const char*, const char*> cases[] = {
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-forwarded-host]", "https://shop.example/a"},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-forwarded-for]", "/other"},
      {"trusted_proxies: [192.0.2.1]\ntrusted_headers: [x-forwarded-host]", "/other"},
      {"trusted_proxies: [127.0.0.1]", "/other"}};
  const std::string routes = R"(
routes: [{hosts: [shop.example], path: /a, redirect: "https://{host}{path}"}, {path: /a, redirect: /other}])";
  for (const auto& one : cases) {
    with_reflection(one.first + routes, [&](Fixture* f) -> Task<> {
      const Answer answer = co_await f->get("/a", {{"x-forwarded-host", "forged.example, shop.example:8443"}});
      EXPECT_EQ(answer.header("location"), one.second) << one.first;
    });
  }
}

TEST(GatewayHeaderTrust, forward_auth_learns_the_trusted_host_and_can_name_the_user) {
  const char* yaml = R"(
trusted_proxies: [127.0.0.1]
trusted_headers: [x-forwarded-host]
auth: {sso: {timeout: 100s, forward: {url: "http://app", upstream_headers: [X-Forwarded-User, seen-x-forwarded-host]}}}
routes: [{path: /, service: app, auth: sso, preserve_host: true}])";
  with_reflection(yaml, [](Fixture* f) -> Task<> {
    const Answer answer = co_await f->get("/", {{"x-forwarded-host", "shop.example"}});
    for (const char* name : {"seen-host", "seen-x-forwarded-host", "seen-seen-x-forwarded-host"})
      EXPECT_EQ(answer.header(name), "shop.example") << name;
  });
}

TEST(GatewayHeaderTrust, forward_auth_exchanges_forwarding_headers_but_not_the_clients) {
  const char* yaml = R"(
auth:
  sso:
    timeout: 100s
    forward: {url: "http://app", request_headers: [x-real-ip, x-original-url],
              upstream_headers: [X-Forwarded-User, seen-x-real-ip, seen-x-original-url]}
routes: [{path: /, service: app, auth: sso}])";
  with_reflection(yaml, [](Fixture* f) -> Task<> {
    const Answer answer =
        co_await f->get("/", {{"x-forwarded-user", "forged"}, {"x-real-ip", "forged"}, {"x-original-url", "forged"}});
    EXPECT_EQ(answer.header("seen-x-forwarded-user"), "verified");
    EXPECT_EQ(answer.header("seen-seen-x-real-ip"), "127.0.0.1");
    EXPECT_EQ(answer.header("seen-seen-x-original-url"), "");
  });
}

TEST(GatewayHeaderTrust, a_forged_header_chooses_neither_route_nor_counter) {
  const char* yaml = R"(
defaults: {service: app}
routes:
- {path: /internal, match_headers: {x-real-ip: 10.*}}
- {path: /limited, quota: {requests: 1, per: 300d, by: "header:x-real-ip"}})";
  with_reflection(yaml, [](Fixture* f) -> Task<> {
    EXPECT_EQ((co_await f->get("/internal", {{"x-real-ip", "10.0.0.1"}})).status, 404);
    EXPECT_EQ((co_await f->get("/limited", {{"x-real-ip", "10.0.0.1"}})).status, 200);
    EXPECT_EQ((co_await f->get("/limited", {{"x-real-ip", "10.0.0.2"}})).status, 429);
  });
}

TEST(GatewayHeaderTrust, a_connection_header_cannot_remove_what_a_trusted_proxy_says) {
  const std::pair<const char*, const char*> cases[] = {
      {"trusted_proxies: [127.0.0.1]", "192.0.2.7"},
      {"trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-forwarded-for]", "192.0.2.7"},
      {"trusted_proxies: [192.0.2.1]", "127.0.0.1"}};
  for (const auto& one : cases) {
    with_reflection(std::string(one.first) + "\nroutes: [{path: /, service: app}]", [&](Fixture* f) -> Task<> {
      const auto connection = co_await http::testing::RawConnection::open(f->address);
      co_await connection->send(
          "GET / HTTP/1.1\r\nhost: h\r\nconnection: X-Forwarded-For, x-hop\r\nx-hop: 1\r\n"
          "x-forwarded-for: 192.0.2.7\r\nx-real-ip: 10.0.0.1\r\n\r\n");
      const auto response = co_await connection->response();
      EXPECT_EQ(response.head.headers.get("seen-x-real-ip").value_or(""), one.second) << one.first;
      EXPECT_FALSE(response.head.headers.contains("seen-x-hop"));
    });
  }
}

TEST(GatewayHeaderTrust, a_rule_can_set_the_script_name) {
  with_reflection("routes: [{path: /, service: app, request_headers: {set: {SCRIPT_NAME: /app}}}]",
                  [](Fixture* f) -> Task<> {
                    EXPECT_EQ((co_await f->get("/", {{"script_name", "forged"}})).header("seen-script_name"), "/app");
                  });
}

TEST(GatewayHeaderTrust, header_rules_have_the_last_word) {
  const char* yaml = R"(
trusted_proxies: [127.0.0.1]
trusted_headers: [x-forwarded-for, x-forwarded-user, forwarded]
defaults: {service: app}
routes:
- {path: /named, request_headers: {remove: [x-forwarded-host, forwarded, via, traceparent]}}
- {path: /all, request_headers: {remove: [x-forwarded-*]}}
- {path: /broad, request_headers: {remove: [x-*]}}
- {path: /set, request_headers: {set: {x-original-url: /mine}, add: {proxy-authorization: Basic abc, via: 1.1 edge}}})";
  with_reflection(yaml, [](Fixture* f) -> Task<> {
    EXPECT_EQ(co_await forged_arrivals(f, "/named"), "x-forwarded-user x-client-dn x_client_dn ");
    Answer answer = co_await f->get("/named");
    for (const char* name : {"seen-x-forwarded-host", "seen-via"}) EXPECT_EQ(answer.header(name), "") << name;
    answer = co_await f->get("/all", {{"x-forwarded-for", "192.0.2.1"}});
    EXPECT_EQ(answer.header("seen-x-forwarded-for") + answer.header("seen-x-real-ip"), "192.0.2.1");
    answer = co_await f->get("/broad", {{"x-forwarded-user", "forged"}});
    EXPECT_EQ(answer.header("seen-x-forwarded-user") + answer.header("seen-x-forwarded-for"), "127.0.0.1");
    answer = co_await f->get("/set", {{"x-original-url", "forged"}, {"proxy-authorization", "forged"}});
    EXPECT_EQ(answer.header("seen-x-original-url"), "/mine");
    EXPECT_EQ(answer.header("seen-proxy-authorization"), "Basic abc");
    EXPECT_EQ(answer.headers.get_all("seen-via").size(), 2U);
  });
}

TEST(GatewayHeaderTrust, an_untrusted_peer_cannot_choose_a_route_by_a_forwarding_header) {
  const char* yaml = R"(
trusted_proxies: [192.0.2.1]
routes: [{path: /, match_headers: {x-forwarded-proto: https}, service: app}])";
  with_reflection(yaml, [](Fixture* f) -> Task<> {
    EXPECT_EQ((co_await f->get("/", {{"x-forwarded-proto", "https"}})).status, 404);
  });
}

TEST(GatewayHeaderTrust, limits_and_splits_find_the_host_and_every_spelling) {
  const char* yaml = R"(
defaults: {service: app}
routes:
- {path: /host, rate_limit: {requests: 1, per: 1d, by: "header:Host"}}
- {path: /tenant, rate_limit: {requests: 1, per: 1d, by: "header:x-tenant"}}
- {path: /split, split: {service: none, headers: {host: beta.example}}})";
  with_reflection(yaml, [](Fixture* f) -> Task<> {
    f->announce("none");
    for (const char* host : {"a.example", "b.example"})
      EXPECT_EQ((co_await f->get("/host", {{"host", host}})).status, 200);
    EXPECT_EQ((co_await f->get("/tenant", {{"x-tenant", "a"}})).status, 200);
    EXPECT_EQ((co_await f->get("/tenant", {{"x_tenant", "a"}})).status, 429);
    EXPECT_EQ((co_await f->get("/split", {{"host", "beta.example"}})).status, 503);
  });
}

TEST(GatewayHeaderTrust, a_list_that_could_not_protect_is_refused) {
  const std::pair<const char*, const char*> cases[] = {
      {"trusted_headers: [x-forwarded-*]", "list each one"},
      {"trusted_headers: [x-skerry-auth-subject]", "the gateway manages"},
      {"auth: {a: {forward: {url: 'http://a', upstream_headers: [remote-*]}}}", "list each header"},
      {"auth: {a: {forward: {url: 'http://a', subject_header: a b}}}", "invalid header name"},
      {"defaults: {request_headers: {remove: [x-*-id]}}", "must come last"},
      {"defaults: {request_headers: {add: {x-forwarded-for: a}}}", "can only set or remove"},
      {"defaults: {cache: {credential_headers: ['x-a, x-b']}}", "list of header names"}};
  for (const auto& [yaml, expected] : cases) {
    const std::string refusal = refusal_of(std::string(yaml) + "\nroutes: [{path: /, service: app}]");
    EXPECT_TRUE(refusal.contains(expected)) << yaml << ": " << refusal;
  }
}

}  // namespace header_trust_test
}  // namespace skerry::platform::gateway
