// SPDX-License-Identifier: Apache-2.0
//
// Two gateways that share their limits through a real Redis.
#include "platform/gateway/testing/protection_fixture.h"
#include "skerry/async/blocking.h"
#include "skerry/async/finally.h"
#include "skerry/redis/client.h"
#include "skerry/redis/testing/server.h"

namespace skerry::platform::gateway {
namespace {

using skerry::testing::eventually;

void with_two_gateways(const redis::TestServer& server, std::string_view store, std::string_view keys,
                       const std::function<Task<>(Fixture*, Fixture*)>& body) {
  const std::string yaml = fmt::format(R"(
limit_store: {{redis: "{0}", max_clients: 1000, {1}}}
routes:
  - {{path_prefix: /, service: app, {2}}}
  - {{path_prefix: /stream, service: stream, {2}}}
  - {{path_prefix: /ping, service: app, rate_limit: {{requests: 100000}}}})",
                                       server.url(), store, keys);
  with_gateway([&](Fixture* one) -> Task<> {
    co_await one->serve("app", echo_request_line);
    co_await one->serve("stream", endless_response);
    Fixture other(one->telemetry);
    other.resolver = one->resolver;
    co_await one->start_yaml(yaml);
    co_await other.start_yaml(yaml);
    co_await finally(body(one, &other), [&] { return other.stop(); });
  });
}

constexpr std::string_view kPatient = "timeout: 20s";

TEST(SharedLimits, count_rates_and_quotas_for_all_gateways) {
  redis::TestServer server;
  constexpr std::string_view kKeys =
      "rate_limit: {requests: 1, per: 1h, burst: 4, by: 'header:x-key'}, quota: {requests: 6, per: 366d, by: route}";
  with_two_gateways(server, kPatient, kKeys, [](Fixture* one, Fixture* other) -> Task<> {
    EXPECT_EQ(co_await successes(one, "/", 3, "x-key", "secret-1"), 3);
    const Answer last = co_await other->get("/", {{"x-key", "secret-1"}});
    EXPECT_EQ(last.status, 200);
    EXPECT_TRUE(has_text(last.header("ratelimit"), R"("rate-header";r=0;t=14)"));
    EXPECT_TRUE(has_text(last.header("ratelimit"), R"("quota-route";r=2;)"));
    EXPECT_EQ(co_await successes(other, "/", 9, "x-key", "secret-1"), 0);
    const Answer refused = co_await one->get("/", {{"x-key", "secret-1"}});
    EXPECT_NEAR(std::stoi(refused.header("retry-after")), 3550, 50);
    EXPECT_EQ(co_await successes(other, "/", 4, "x-key", "secret-2"), 2);
    EXPECT_TRUE(has_text((co_await one->get("/")).body, "QUOTA_EXCEEDED"));
  });
  EXPECT_TRUE(has_text(server.cli({"INFO", "keyspace"}), "keys=3,expires=3"));
  EXPECT_FALSE(server.cli({"KEYS", "*"}).contains("secret"));
}

TEST(SharedLimits, leave_local_limits_to_each_gateway) {
  const redis::TestServer server;
  constexpr std::string_view kKeys = "rate_limit: [{requests: 2, per: 1d, local: true}, {requests: 3, per: 1d}]";
  with_two_gateways(server, kPatient, kKeys, [](Fixture* one, Fixture* other) -> Task<> {
    EXPECT_EQ(co_await successes(one, "/", 5), 2);
    EXPECT_EQ(co_await successes(other, "/", 5), 1);
    co_await other->gateway->set_switch({"limit_store", "redis", "off"});
    EXPECT_EQ(co_await successes(other, "/", 5), 1);
  });
}

Task<> until_stream_status(Fixture* f, int status) {
  http::Client client({.protocol = http::Protocol::kHttp2});
  co_await eventually(
      [&]() -> Task<bool> { co_return (co_await client.send(f->request("GET", "/stream"))).status == status; });
}

TEST(SharedLimits, free_a_concurrency_place_when_the_response_ends) {
  const redis::TestServer server;
  with_two_gateways(server, "timeout: 20s, lease_time: 1h", "concurrency_limit: {requests: 1}",
                    [](Fixture* one, Fixture* other) -> Task<> {
                      http::Client client({.protocol = http::Protocol::kHttp2});
                      http::Response streaming = co_await client.send(one->request("GET", "/stream"));
                      EXPECT_EQ((co_await client.send(other->request("GET", "/stream"))).status, 429);
                      streaming = {};
                      co_await until_stream_status(other, 200);
                    });
}

TEST(SharedLimits, renew_the_leases_of_running_requests_and_ignore_expired_ones) {
  const redis::TestServer server;
  with_two_gateways(
      server, "timeout: 20s, lease_time: 600ms", "concurrency_limit: {requests: 1}",
      [&](Fixture* one, Fixture* other) -> Task<> {
        redis::Client store = co_await redis::Client::make({.url = server.url(), .timeout = std::chrono::seconds(20)});
        http::Client client({.protocol = http::Protocol::kHttp2});
        http::Response streaming = co_await client.send(one->request("GET", "/stream"));
        (void)co_await store.call("FLUSHALL");
        std::string key;
        co_await eventually([&]() -> Task<bool> {
          key = (co_await store.call("RANDOMKEY")).text();
          co_return !key.empty();
        });
        streaming = {};
        co_await eventually([&]() -> Task<bool> { co_return (co_await store.call("DBSIZE")).integer() == 0; });
        (void)co_await store.call("ZADD", key, 1, "lease-of-a-dead-gateway");
        co_await until_stream_status(other, 200);
      });
}

TEST(SharedLimits, count_locally_while_redis_hangs_or_is_down) {
  redis::TestServer server;
  with_two_gateways(server, "timeout: 300ms", "rate_limit: {requests: 4, per: 1d, by: 'header:x-key'}",
                    [&](Fixture* one, Fixture*) -> Task<> {
                      for (const bool hangs : {true, false}) {
                        const std::string client = hangs ? "blue" : "red";
                        EXPECT_EQ(co_await successes(one, "/", 2, "x-key", client), 2);
                        co_await blocking([&] { hangs ? server.process().freeze() : server.process().kill(); });
                        EXPECT_EQ(co_await successes(one, "/", 9, "x-key", client), 2);
                        EXPECT_TRUE(has_text(state_of(one, "limit_store", "redis"), "counting_locally: "));
                        co_await blocking([&] { hangs ? server.process().thaw() : server.restart(); });
                        co_await eventually([&]() -> Task<bool> {
                          EXPECT_EQ((co_await one->get("/ping")).status, 200);
                          co_return state_of(one, "limit_store", "redis") == "ok";
                        });
                      }
                    });
}

TEST(SharedLimits, refuse_an_invalid_url_without_showing_its_password) {
  const std::string refusal = refusal_of(R"(
limit_store: {redis: "http://:secret-1@127.0.0.1:1"}
routes: [{path_prefix: /, service: app, quota: {requests: 1}}])");
  EXPECT_TRUE(has_text(refusal, "limit_store.redis"));
  EXPECT_FALSE(refusal.contains("secret-1"));
}

}  // namespace

}  // namespace skerry::platform::gateway
