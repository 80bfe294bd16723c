// SPDX-License-Identifier: Apache-2.0
#include <set>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace {

Task<> serve_versions(Fixture* f) {
  for (const char* name : {"stable", "canary"}) {
    co_await f->serve(name, [name](http::Request) -> Task<http::Response> { co_return http::text(name); });
  }
}

std::string stable_route(std::string_view keys) {
  return fmt::format("routes: [{{name: r, path_prefix: /, service: stable, {}}}]", keys);
}

/// Which of 200 users reach the canary.
Task<std::set<int>> canary_users(Fixture* f) {
  std::set<int> users;
  for (int user = 0; user < 200; ++user) {
    const Answer answer = co_await f->get("/", {{"x-user", fmt::format("user-{}", user)}});
    EXPECT_EQ(answer.status, 200);
    if (answer.body == "canary") users.insert(user);
  }
  co_return users;
}

Task<> until_copies(Fixture* f, std::string_view outcome, int count) {
  return skerry::testing::eventually(
      [f, line = fmt::format("gateway_mirrored_requests_total{{route=\"r\",outcome=\"{}\"}} {}\n", outcome, count)] {
        return f->telemetry.metrics().text().contains(line);
      });
}

TEST(GatewaySplit, divides_by_weight_and_keeps_sticky_users_as_the_share_grows) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await serve_versions(f);
    co_await f->start_yaml(stable_route("split: {service: canary, percent: 25}"));
    const std::set<int> drawn = co_await canary_users(f);
    EXPECT_NEAR(drawn.size(), 50, 40);
    EXPECT_NE(co_await canary_users(f), drawn);
    co_await f->reload_yaml(stable_route("split: {service: canary, percent: 25}, sticky: 'header:x-user'"));
    const std::set<int> few = co_await canary_users(f);
    co_await f->reload_yaml(stable_route("split: {service: canary, percent: 60}, sticky: 'header:x-user'"));
    const std::set<int> many = co_await canary_users(f);
    EXPECT_NEAR(few.size(), 50, 18);
    EXPECT_NEAR(many.size(), 120, 18);
    EXPECT_TRUE(std::ranges::includes(many, few));
  });
}

TEST(GatewaySplit, follows_headers_and_cookies_until_switched_off) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await serve_versions(f);
    co_await f->start_yaml(stable_route("split: {service: canary, headers: {X-Canary: always}, cookies: {beta: '*'}}"));
    EXPECT_EQ((co_await f->get("/", {{"x-canary", "never"}})).body, "stable");
    EXPECT_EQ((co_await f->get("/", {{"x-canary", "always"}})).body, "canary");
    EXPECT_EQ((co_await f->get("/", {{"cookie", "a=1; beta=1"}})).body, "canary");
    co_await f->gateway->set_switch({"split", "r", "off"});
    co_await f->reload_yaml(stable_route("split: {service: canary, percent: 100}"));
    EXPECT_EQ((co_await f->get("/")).body, "stable");
    co_await f->gateway->set_switch({"split", "r", "on"});
    EXPECT_EQ((co_await f->get("/")).body, "canary");
  });
}

TEST(GatewaySplit, issues_a_sticky_cookie_once) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await serve_versions(f);
    co_await f->start_yaml(stable_route("split: {service: canary, percent: 50}, sticky: 'cookie:release'"));
    for (int visitor = 0; visitor < 20; ++visitor) {
      const Answer first = co_await f->get("/");
      const std::string cookie = first.header("set-cookie");
      const Answer second = co_await f->get("/", {{"cookie", cookie.substr(0, cookie.find(';'))}});
      EXPECT_EQ(second.body, first.body);
      EXPECT_EQ(second.header("set-cookie"), "");
    }
  });
}

TEST(GatewayMirror, copies_whole_and_streamed_bodies_up_to_the_limit) {
  std::multiset<std::string> copies;
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("stable", echo_request_line);
    co_await f->serve("shadow", [&](http::Request request) -> Task<http::Response> {
      copies.insert(co_await request.body.read_all(kMaxFixtureBodyBytes));
      co_return http::text("ignored", 500);
    });
    co_await f->start_yaml(stable_route("mirror: {service: shadow, max_body: 10, timeout: 1h}"));
    for (const std::string body : {"short", "longer than the limit"}) {
      EXPECT_EQ((co_await f->ask("POST", "/", body)).body, fmt::format("POST / {} {}", f->address.to_string(), body));
      http::Exchange exchange = co_await f->client.open(f->head("POST", "/"), false);
      co_await exchange.write(body);
      co_await skerry::testing::eventually(
          [f] { return f->telemetry.metrics().text().contains("\ngateway_requests_in_flight 1\n"); });
      co_await exchange.write("!");
      co_await exchange.finish({});
      EXPECT_EQ((co_await exchange.head()).status, 200);
      http::Body echoed = std::move(exchange).into_body();
      EXPECT_EQ(co_await echoed.read_all(kMaxFixtureBodyBytes),
                fmt::format("POST / {} {}", f->address.to_string(), body) + "!");
    }
    co_await until_copies(f, "failed", 2);
    co_await until_copies(f, "skipped", 2);
  });
  EXPECT_EQ(copies, (std::multiset<std::string>{"short", "short!"}));
}

TEST(GatewayMirror, a_hanging_mirror_delays_nobody_and_ends_when_it_is_removed) {
  with_gateway(
      [](Fixture* f) -> Task<> {
        co_await serve_versions(f);
        co_await f->serve("shadow", [](http::Request) -> Task<http::Response> {
          co_await sleep(std::chrono::hours(1));
          co_return http::text("late");
        });
        co_await f->start_yaml(
            stable_route("deadline_ms: 3600000, mirror: {service: shadow, max_in_flight: 2, timeout: 1h}"));
        for (int i = 0; i < 5; ++i) EXPECT_EQ((co_await f->get("/")).body, "stable");
        co_await until_copies(f, "skipped", 3);
        co_await f->reload_yaml(stable_route("mirror: false"));
        co_await until_copies(f, "failed", 2);
      },
      2);
}

TEST(GatewayFault, delays_and_fails_the_chosen_requests) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await serve_versions(f);
    co_await f->start_yaml(
        stable_route("fault: [{status: 500, percent: 0}, {status: 503, header: x-fail}, {delay: 1h, header: x-slow}, "
                     "{delay: 1ms}]"));
    EXPECT_EQ((co_await f->get("/")).body, "stable");
    const Answer failed = co_await f->get("/", {{"x-fail", "1"}});
    EXPECT_TRUE(failed.status == 503 && failed.body.contains("INJECTED_FAULT")) << failed.body;
    EXPECT_FALSE(co_await with_timeout(std::chrono::milliseconds(100), f->get("/", {{"x-slow", "1"}})).result());
    co_await f->gateway->set_switch({"fault", "", "off"});
    EXPECT_EQ((co_await f->get("/", {{"x-fail", "1"}, {"x-slow", "1"}})).body, "stable");
  });
}

TEST(GatewayReload, a_stream_outlives_its_route_and_an_invalid_version_changes_nothing) {
  Event reloaded;
  with_gateway(
      [&](Fixture* f) -> Task<> {
        co_await f->serve("stable", [&](http::Request) -> Task<http::Response> {
          co_return http::Response::stream(200, {}, [&](http::BodyWriter body) -> Task<> {
            co_await body.write("before ");
            co_await reloaded.wait();
            co_await body.write("after");
          });
        });
        co_await f->start_yaml(stable_route("rewrite: {prefix: /v1}"));
        http::Response stream = co_await f->client.send(f->request("GET", "/"));
        co_await f->reload_yaml("routes: [{path: /, respond: {body: new}}]");
        EXPECT_FALSE(f->reload_yaml("routes: [{path: /, respond: {body: newer}}, {path: /b, redirect: nowhere}]"));
        EXPECT_EQ((co_await f->get("/")).body, "new");
        reloaded.set();
        EXPECT_EQ(co_await stream.body.read_all(kMaxFixtureBodyBytes), "before after");
      },
      2);
}

}  // namespace

}  // namespace skerry::platform::gateway
