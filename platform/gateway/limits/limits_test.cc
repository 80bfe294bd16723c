// SPDX-License-Identifier: Apache-2.0
//
// Limits in one gateway, and load shedding. Whatever depends on time runs in simulated time.
#include <atomic>

#include "platform/gateway/limits/limit.h"
#include "platform/gateway/limits/siphash.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/testing/protection_fixture.h"
#include "skerry/auth/identity.h"
#include "skerry/base/clock.h"

namespace skerry::platform::gateway {
namespace {

using namespace std::chrono_literals;

std::string limited_yaml(std::string_view keys) {
  return fmt::format(R"(
trusted_proxies: [127.0.0.1]
trusted_headers: [x-forwarded-for, x-real-ip, forwarded]
routes:
  - {{name: main, path_prefix: /, service: app, {0}}}
  - {{name: other, path_prefix: /other, service: app, {0}}})",
                     keys);
}

void with_limits(std::string_view keys, const FixtureBody& body, const http::Handler& app = echo_request_line) {
  with_simulated_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("app", app);
    co_await f->start_yaml(limited_yaml(keys));
    co_await body(f);
  });
}

TEST(Siphash, matches_the_published_vectors) {
  const auto hash = [](std::size_t size) {
    return siphash(0x0706050403020100, 0x0f0e0d0c0b0a0908,
                   std::string_view("\0\1\2\3\4\5\6\7\10\11\12\13\14\15\16", size));
  };
  EXPECT_EQ(hash(0), 0x726fdb47dd0e0e31U);
  EXPECT_EQ(hash(15), 0xa129ca6149be45e5U);
}

bool charge_client(CounterTable& table, const LimitRule& rule, int client) {
  return table.update(siphash(1, 2, std::to_string(client)),
                      [&](std::uint64_t& state) { return rule.charge(state, 1h).allowed; });
}

TEST(CounterTable, counts_100000_clients_exactly) {
  CounterTable table(100'000);
  for (const int expected : {100'000, 0}) {
    int allowed = 0;
    for (int client = 0; client < 100'000; ++client) allowed += charge_client(table, {}, client) ? 1 : 0;
    EXPECT_EQ(allowed, expected);
  }
  EXPECT_LE(table.size_bytes(), 67U * 100'000);
}

TEST(CounterTable, keeps_heavy_clients_through_a_flood_of_new_ones) {
  for (const LimitKind kind : {LimitKind::kRate, LimitKind::kQuota, LimitKind::kConcurrency}) {
    const LimitRule rule{.kind = kind, .requests = 3, .burst = 3};
    CounterTable table(100);
    for (int i = 0; i < 150; ++i) EXPECT_TRUE(charge_client(table, rule, i % 50));
    for (int client = 50; client < 20'000; ++client) ASSERT_TRUE(charge_client(table, rule, client));
    for (int client = 0; client < 50; ++client) EXPECT_FALSE(charge_client(table, rule, client));
  }
}

TEST(LimitRule, grants_no_quota_when_the_clock_is_set_back) {
  const LimitRule rule{.kind = LimitKind::kQuota, .per = 24h};
  std::uint64_t state = 0;
  EXPECT_TRUE(rule.charge(state, 49h).allowed);
  EXPECT_FALSE(rule.charge(state, 47h).allowed);
  EXPECT_TRUE(rule.charge(state, 72h).allowed);
}

TEST(GatewayLimits, tell_callers_apart_by_identity) {
  const auto counted_together = [](std::string_view by, const auth::Identity& one, const auth::Identity& other) {
    const GatewayOptions options{};
    telemetry::Metrics metrics;
    const Components previous;
    Components current;
    gateway::Setup setup(options, metrics, previous, current);
    const Limit limit(setup, {}, {.rule = {.per = 24h}, .by = *LimitBy::parse(by)}, 1);
    RequestContext context;
    context.identity = std::make_shared<auth::Identity>(one);
    EXPECT_TRUE(limit.charge(context).decision.allowed);
    context.identity = std::make_shared<auth::Identity>(other);
    return !limit.charge(context).decision.allowed;
  };
  const auth::Identity first{.subject = "user-1", .key_id = "key-1", .claims = {{"tenant", {"blue"}}}};
  const auth::Identity second_key{.subject = "user-1", .key_id = "key-2", .claims = {{"tenant", {"red"}}}};
  const auth::Identity colleague{.subject = "user-2", .claims = first.claims};
  EXPECT_TRUE(counted_together("subject", first, second_key));
  EXPECT_FALSE(counted_together("subject", first, colleague));
  EXPECT_TRUE(counted_together("key", first, first));
  EXPECT_FALSE(counted_together("key", first, second_key));
  EXPECT_TRUE(counted_together("claim:tenant", first, colleague));
  EXPECT_FALSE(counted_together("claim:tenant", first, second_key));
}

TEST(GatewayLimits, by_a_forwarding_header_count_the_address_that_the_proxy_reports) {
  struct Case {
    std::string header, first, same_client, other_client;
  };
  const Case cases[] = {
      {"X-Forwarded-For", "192.0.2.1", "10.0.0.1, 192.0.2.1, 127.0.0.1", "192.0.2.1, 192.0.2.2"},
      {"X-Real-IP", "2001:db8::1", "2001:db8::2", "2001:db8:2::1"},
      {"Forwarded", "for=192.0.2.1", R"(for="10.0.0.1, For="192.0.2.1:7";host="a,b;for=10.0.0.2", for=127.0.0.1)",
       R"(for=192.0.2.1, for="[2001:db8::1]:7")"}};
  for (const Case& one : cases) {
    with_limits("quota: {requests: 1, by: 'header:" + one.header + "'}", [&](Fixture* f) -> Task<> {
      EXPECT_EQ(co_await successes(f, "/", 2, one.header, one.first), 1) << one.header;
      EXPECT_EQ(co_await successes(f, "/", 2, one.header, one.same_client), 0) << one.header;
      EXPECT_EQ(co_await successes(f, "/", 2, one.header, one.other_client), 1) << one.header;
    });
  }
}

Task<int> status_with(Fixture* f, const char* real_ip, const char* forwarded_for) {
  co_return (co_await f->get("/", {{"x-real-ip", real_ip}, {"x-forwarded-for", forwarded_for}})).status;
}

TEST(GatewayLimits, by_a_forwarding_header_believe_that_header_only_if_it_is_trusted) {
  constexpr std::string_view kQuota = "quota: {requests: 1, by: 'header:X-Real-IP'}";
  with_limits(kQuota, [&](Fixture* f) -> Task<> {
    EXPECT_EQ(co_await status_with(f, "192.0.2.3", "10.0.0.4"), 200);
    EXPECT_EQ(co_await status_with(f, "192.0.2.3", "10.0.0.5"), 429);
    co_await f->reload_yaml(
        fmt::format("trusted_proxies: [127.0.0.1]\nroutes: [{{path: /, service: app, {}}}]", kQuota));
    EXPECT_EQ(co_await status_with(f, "10.0.0.1", "192.0.2.1"), 200);
    EXPECT_EQ(co_await status_with(f, "10.0.0.2", "192.0.2.1"), 429);
    EXPECT_EQ(co_await status_with(f, "10.0.0.2", "192.0.2.2"), 200);
  });
}

TEST(GatewayLimits, allow_a_burst_and_then_the_rate) {
  with_limits("rate_limit: {requests: 6, per: 1m, burst: 3}", [](Fixture* f) -> Task<> {
    const Answer first = co_await f->get("/");
    EXPECT_EQ(first.header("ratelimit-policy"), R"("rate-address";q=6;w=60)");
    EXPECT_EQ(first.header("ratelimit"), R"("rate-address";r=2;t=10)");
    EXPECT_EQ(co_await successes(f, "/", 5), 2);
    const Answer refused = co_await f->get("/");
    EXPECT_EQ(refused.status, 429);
    EXPECT_EQ(refused.header("retry-after"), "10");
    EXPECT_EQ(refused.header("ratelimit"), R"("rate-address";r=0;t=10)");
    EXPECT_TRUE(has_text(refused.body, R"("reason":"RATE_LIMITED")"));
    EXPECT_EQ(state_of(f, "rate_limit", "main@address"), "rejecting: the limit of 6 requests per 60s is exceeded");
    EXPECT_EQ((co_await f->get("/", {{"content-type", "application/grpc"}})).header("retry-after"), "10");
    EXPECT_EQ(co_await successes(f, "/other", 5), 3);
    co_await sleep(10s);
    EXPECT_EQ(co_await successes(f, "/", 5), 1);
    co_await sleep(1h);
    EXPECT_EQ(state_of(f, "rate_limit", "main@address"), "ok");
    EXPECT_EQ(co_await successes(f, "/", 5), 3);
    co_await f->gateway->set_switch({"rate_limit", "main", "off"});
    EXPECT_EQ(co_await successes(f, "/", 5), 5);
  });
}

TEST(GatewayLimits, count_by_address_if_the_header_is_missing) {
  with_limits("rate_limit: {requests: 1, per: 1h, by: 'header:X-Tenant'}", [](Fixture* f) -> Task<> {
    for (const auto& [address, allowed] : {std::pair("192.0.2.1", 1),
                                           {"192.0.2.2", 1},
                                           {"192.0.2.9, 192.0.2.1", 0},
                                           {"::ffff:192.0.2.2", 0},
                                           {"2001:db8::1", 1},
                                           {"2001:db8::2", 0},
                                           {"2001:db8:0:1::1", 1}}) {
      EXPECT_EQ(co_await successes(f, "/", 2, "x-forwarded-for", address), allowed) << address;
    }
    for (const char* tenant : {"blue", "red", "192.0.2.1"})
      EXPECT_EQ(co_await successes(f, "/", 2, "x-tenant", tenant), 1);
  });
}

TEST(GatewayLimits, charge_no_other_limit_for_a_rejected_request) {
  constexpr std::string_view kSeveral =
      "rate_limit: [{requests: 5, per: 1h, by: route}, {requests: 2, per: 1h, by: 'header:x-tenant'}], "
      "quota: {requests: 5, by: route}";
  with_limits(kSeveral, [](Fixture* f) -> Task<> {
    EXPECT_EQ((co_await f->get("/other")).header("ratelimit-policy"),
              R"("rate-route";q=5;w=3600, "rate-header";q=2;w=3600, "quota-route";q=5;w=86400)");
    EXPECT_EQ(co_await successes(f, "/", 10, "x-tenant", "blue"), 2);
    EXPECT_EQ(co_await successes(f, "/", 10, "x-tenant", "red"), 2);
    EXPECT_EQ(co_await successes(f, "/", 10, "x-tenant", "green"), 1);
  });
}

TEST(GatewayLimits, share_a_named_quota_across_routes_and_reloads_until_the_period_ends) {
  with_limits("quota: {name: plan, requests: 3, per: 6h}", [](Fixture* f) -> Task<> {
    co_await sleep(7h - system_now().time_since_epoch() % 6h);
    EXPECT_EQ(co_await successes(f, "/", 2), 2);
    EXPECT_EQ(co_await successes(f, "/other", 2), 1);
    co_await f->reload_yaml(limited_yaml("quota: {name: plan, requests: 4, per: 6h}"));
    EXPECT_EQ(co_await successes(f, "/", 5), 1);
    EXPECT_EQ((co_await f->get("/")).header("retry-after"), "18000");
    co_await sleep(5h);
    EXPECT_EQ(co_await successes(f, "/", 5), 4);
  });
}

TEST(GatewayLimits, describe_the_tightest_limit_in_legacy_headers_even_on_errors) {
  with_limits("limit_headers: legacy, rate_limit: [{requests: 9, per: 1m}, {requests: 3, per: 1m, by: route}]",
              [](Fixture* f) -> Task<> {
                f->announce("app");
                co_await sleep(1ms);
                const Answer answer = co_await f->get("/");
                EXPECT_EQ(answer.status, 503);
                EXPECT_EQ(answer.header("ratelimit"), "");
                EXPECT_EQ(answer.header("ratelimit-limit"), "3");
                EXPECT_EQ(answer.header("ratelimit-remaining"), "2");
                EXPECT_EQ(answer.header("ratelimit-reset"), "20");
              });
}

TEST(GatewayLimits, hold_a_concurrency_place_until_the_response_ends) {
  static constexpr std::string_view kOneAtOnce = "concurrency_limit: {requests: 1}";
  const FixtureBody body = [](Fixture* f) -> Task<> {
    http::Client client({.protocol = http::Protocol::kHttp2});
    for (int round = 0; round < 3; ++round) {
      co_await sleep(1s);
      const http::Response streaming = co_await client.send(f->request("GET", "/"));
      EXPECT_EQ(streaming.status, 200);
      EXPECT_EQ(streaming.headers.get("ratelimit-policy"), R"("concurrency-address";q=1;qu="concurrent-requests")");
      co_await f->reload_yaml(limited_yaml(kOneAtOnce));
      for (int i = 0; i < 2; ++i) EXPECT_EQ((co_await client.send(f->request("GET", "/"))).status, 429);
    }
  };
  with_limits(kOneAtOnce, body, endless_response);
}

TEST(GatewayLimits, are_exact_on_several_workers) {
  const FixtureBody body = [](Fixture* f) -> Task<> {
    for (int i = 0; i < 2; ++i) co_await f->serve("app", echo_request_line);
    co_await f->start_yaml(
        limited_yaml("rate_limit: {requests: 150, per: 30d}, concurrency_limit: {requests: 99}, "
                     "load_shedding: {target_latency: 1m}, circuit_breaker: true"));
    std::atomic<int> allowed = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 8; ++i) {
        scope.go_on(Runtime::current().worker(i % 4), [&]() -> Task<> { allowed += co_await successes(f, "/", 30); });
      }
      co_return;
    });
    EXPECT_EQ(allowed, 150);
  };
  with_gateway(body, 4);
}

TEST(GatewayLimits, refuse_invalid_settings) {
  EXPECT_EQ(refusal_of(limited_yaml("rate_limit: {requests: 100, per: 1s, by: subject}, quota: false")), "");
  for (const auto& [keys, message] :
       {std::pair("rate_limit: {per: 1s}", "requests"),
        {"rate_limit: {requests: 0}", "rate_limit.requests: expected 1 to"},
        {"rate_limit: {requests: 1, by: ip}", "expected address, subject"},
        {"rate_limit: {requests: 1, by: 'header:'}", "expected address, subject"},
        {"rate_limit: {requests: 1, per: 300d, burst: 2000000000}", "more than a year"},
        {"quota: {requests: 1, burst: 2}", "burst"},
        {"quota: {requests: 1, per: 10ms}", "whole seconds"},
        {"quota: {requests: 1, name: 'a\"b'}", "quota.name"},
        {"quota: [{requests: 1, name: a}, {requests: 2, name: a}]", "two limits are named a"},
        {"load_shedding: true", "target_latency"}}) {
    EXPECT_TRUE(has_text(refusal_of(limited_yaml(keys)), message));
  }
}

struct OfferedLoad {
  std::int64_t admitted_per_second = 0;
  int shed = 0;
  std::int64_t slowest_ms = 0;
};

/// Sends requests at a fixed rate whether or not they are answered, and describes the last two of five seconds.
Task<OfferedLoad> offer_load(Fixture* f, int per_second) {
  OfferedLoad load;
  const auto start = steady_now();
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (int i = 0; i < 5 * per_second; ++i) {
      co_await sleep_until(start + i * 1'000'000us / per_second);
      scope.go([&]() -> Task<> {
        const auto began = steady_now();
        const http::Response response = co_await f->gateway->handle(f->request("GET", "/"));
        if (began < start + 3s) co_return;
        if (response.status == 200) ++load.admitted_per_second;
        if (response.status == 503 && response.headers.get("retry-after") == "1") ++load.shed;
        load.slowest_ms = std::max<std::int64_t>(load.slowest_ms, (steady_now() - began) / 1ms);
      });
    }
  });
  load.admitted_per_second /= 2;
  fmt::print("offered {}/s: admitted {}/s, slowest {} ms\n", per_second, load.admitted_per_second, load.slowest_ms);
  co_return load;
}

/// With four threads, handles 100 requests a second and queues the rest. A sleep is rounded up to the next millisecond.
Task<http::Response> work_in_turn(Semaphore* threads) {
  co_await threads->acquire();
  co_await sleep(39ms);
  threads->release();
  co_return http::Response(200);
}

TEST(GatewayShedding, sheds_a_burst_at_the_start_and_after_a_calm_time) {
  Semaphore threads(4);
  const FixtureBody body = [](Fixture* f) -> Task<> {
    for (int round = 0; round < 2; ++round) {
      int admitted = 0;
      const auto began = steady_now();
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 500; ++i) {
          scope.go([&]() -> Task<> {
            const http::Response response = co_await f->gateway->handle(f->request("GET", "/"));
            if (response.status == 200) ++admitted;
          });
        }
        co_return;
      });
      EXPECT_GE(admitted, 10);
      EXPECT_LE(admitted, 16);
      EXPECT_LE(steady_now() - began, 200ms);
      EXPECT_EQ((co_await offer_load(f, 90)).admitted_per_second, 90);
    }
  };
  with_limits("load_shedding: {target_latency: 120ms, max_burst: 10}", body,
              [&](http::Request) { return work_in_turn(&threads); });
}

TEST(GatewayShedding, keeps_latency_flat_and_the_upstream_busy_under_overload) {
  Semaphore threads(4);
  const FixtureBody body = [](Fixture* f) -> Task<> {
    for (const int per_second : {200, 1000}) {
      const OfferedLoad load = co_await offer_load(f, per_second);
      EXPECT_LE(load.slowest_ms, 200);
      EXPECT_GE(load.admitted_per_second, 95);
      EXPECT_GT(load.shed, 0);
    }
    EXPECT_TRUE(has_text(state_of(f, "load_shedding", "main@app"), "shedding: more requests arrive"));
    EXPECT_EQ((co_await offer_load(f, 90)).admitted_per_second, 90);
    co_await f->gateway->set_switch({"load_shedding", "main", "off"});
    EXPECT_GE((co_await offer_load(f, 200)).slowest_ms, 4000);
  };
  with_limits("load_shedding: {target_latency: 120ms}", body, [&](http::Request) { return work_in_turn(&threads); });
}

}  // namespace

}  // namespace skerry::platform::gateway
