// SPDX-License-Identifier: Apache-2.0
//
// Upstreams that fail, hang, die, flap or answer garbage, in simulated time.
#include <array>

#include "platform/gateway/protection/client_key.h"
#include "platform/gateway/testing/protection_fixture.h"
#include "skerry/base/clock.h"
#include "skerry/grpc/health.h"
#include "skerry/grpc/server.h"

namespace skerry::platform::gateway {
namespace {

using namespace std::chrono_literals;

constexpr int kHang = 0;

/// An instance of the service "app" that responds as the test says.
struct Scripted {
  int status = 200;
  int health = 200;
  int seen = 0;
  std::chrono::milliseconds delay{0};
  std::string last_body;
  http::Headers headers;
  std::function<Task<>(http::BodyWriter)> producer;
  net::Address address;
  std::unique_ptr<http::Server> server;

  std::string in(const std::string& owner = "app") const { return owner + "@" + address.to_string(); }

  Task<http::Response> answer(http::Request request) {
    const bool is_check = request.path() == "/health";
    const int code = is_check ? health : request.path() == "/sound" || request.path() == "/good" ? 200 : status;
    if (!is_check) ++seen;
    if (request.path() != "/deaf") last_body = co_await request.body.read_all(kMaxFixtureBodyBytes);
    if (delay > 0ms) co_await sleep(delay);
    if (code == kHang) co_await Event().wait();
    http::Response response(code);
    response.headers = headers;
    if (producer) response.producer = producer;
    co_return std::move(response);
  }
  Task<> listen(net::Address at) {
    server = std::make_unique<http::Server>([this](http::Request request) { return answer(std::move(request)); });
    address = co_await server->listen(at);
  }
};

/// `route` and `upstream` are further keys of the route "main" and of its upstream.
std::string app_yaml(std::string_view route, std::string_view upstream) {
  return fmt::format(R"(
trusted_proxies: [0.0.0.0/0]
upstreams: {{app: {{{1}}}}}
routes:
  - {{name: main, path_prefix: /, service: app, {0}}}
  - {{name: sound, path_prefix: /sound, service: app, {0}}})",
                     route, upstream);
}

void with_two_instances(std::string_view route, std::string_view upstream,
                        const std::function<Task<>(Fixture*, Scripted*, Scripted*)>& body) {
  with_simulated_gateway([&](Fixture* f) -> Task<> {
    std::array<Scripted, 2> instances;
    for (Scripted& instance : instances) {
      co_await instance.listen(http::testing::any_port());
      f->add_instance("app", instance.address);
    }
    Result<> ended = co_await f->start_yaml(app_yaml(route, upstream)).result();
    co_await sleep(1ms);
    if (ended) ended = co_await body(f, &instances.front(), &instances.back()).result();
    for (Scripted& instance : instances) co_await instance.server->stop(0s);
    co_await std::move(ended);
  });
}

Task<Answer> call_grpc(Fixture* f, std::string timeout) {
  http::Client client({.protocol = http::Protocol::kHttp2});
  http::Request request = f->request("POST", "/app.App/Do");
  co_await request.headers.add("content-type", "application/grpc");
  co_await request.headers.add("grpc-timeout", timeout);
  co_return co_await Fixture::ask(&client, std::move(request));
}

Task<int> websocket_status(Fixture* f) {
  const auto connection = co_await http::testing::RawConnection::open(f->address);
  co_await connection->send(
      "GET / HTTP/1.1\r\nhost: h\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n"
      "sec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
  co_return (co_await connection->response()).head.status;
}

constexpr std::string_view kNoEjection = "outlier_detection: false";
constexpr std::string_view kBreaker = "circuit_breaker: {min_requests: 4, open_time: 60s, probes: 2}";

TEST(GatewayBreaker, isolates_one_route_on_one_instance_until_probes_succeed) {
  with_two_instances(kBreaker, kNoEjection, [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    a->status = 500;
    EXPECT_EQ(co_await successes(f, "/", 40), 36);
    EXPECT_EQ(state_of(f, "circuit_breaker", a->in("main")), "open: at least 50% of requests failed; last: status 500");
    const std::string metrics = f->telemetry.metrics().text();
    EXPECT_TRUE(
        has_text(metrics, R"(gateway_protection_active{kind="circuit_breaker",name=")" + a->in("main") + "\"} 1"));
    EXPECT_TRUE(has_text(metrics, R"(events_total{kind="circuit_breaker",target="main",reason="open"} 1)"));
    EXPECT_EQ(co_await successes(f, "/sound", 20), 20);
    EXPECT_GT(a->seen, 4);
    co_await f->reload_yaml(app_yaml(kBreaker, kNoEjection));
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    co_await sleep(60s);
    EXPECT_EQ(co_await successes(f, "/", 20), 19);
    EXPECT_EQ(state_of(f, "circuit_breaker", a->in("main")), "open: a probe failed: status 500");
    a->status = 200;
    co_await sleep(60s);
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_EQ(state_of(f, "circuit_breaker", a->in("main")), "closed");
  });
}

TEST(GatewayBreaker, fails_fast_when_all_are_open_unless_switched_off) {
  with_two_instances(kBreaker, "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->status = b->status = 500;
    EXPECT_EQ(co_await successes(f, "/", 20), 0);
    EXPECT_EQ(a->seen + b->seen, 8);
    const Answer refused = co_await f->get("/");
    EXPECT_EQ(refused.status, 503);
    EXPECT_EQ(refused.header("retry-after"), "60");
    EXPECT_TRUE(has_text(refused.body, "CIRCUIT_OPEN"));
    co_await f->gateway->set_switch({"circuit_breaker", "main", "off"});
    EXPECT_EQ((co_await f->get("/")).status, 500);
  });
}

TEST(GatewayBreaker, counts_grpc_failures_for_a_whole_route_and_gets_abandoned_probes_back) {
  constexpr std::string_view kWhole = "circuit_breaker: {per_instance: false, min_requests: 4, probes: 1}";
  with_two_instances(kWhole, "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    for (Scripted* instance : {a, b}) co_await instance->headers.add("grpc-status", "14");
    for (int i = 0; i < 10; ++i) (void)co_await call_grpc(f, "10S");
    EXPECT_EQ(a->seen + b->seen, 4);
    co_await sleep(5s);
    a->status = b->status = kHang;
    EXPECT_FALSE(co_await with_timeout(1s, call_grpc(f, "10S")).result());
    EXPECT_TRUE(has_text(state_of(f, "circuit_breaker", "main@app"), "half_open"));
    co_await sleep(1s);
    a->status = b->status = 200;
    EXPECT_EQ(co_await successes(f, "/", 3), 3);
  });
}

Task<int> successes_of(std::string client, Fixture* f, std::string target, int requests) {
  return successes(f, std::move(target), requests, "x-forwarded-for", std::move(client));
}

TEST(GatewayBreaker, one_client_cannot_close_a_route_for_the_others) {
  with_two_instances("circuit_breaker: true", "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->status = b->status = 500;
    for (int round = 0; round < 3; ++round) {
      EXPECT_EQ(co_await successes_of("2001:db8::1", f, "/", 100), 0);
      EXPECT_EQ(co_await successes_of("2001:db8::1", f, "/good", 1), 0);
      EXPECT_EQ(co_await successes_of("2001:db8:2::1", f, "/good", 20), 20);
      co_await sleep(5s);
    }
    a->seen = b->seen = 0;
    EXPECT_EQ(co_await successes_of("2001:db8:2::1", f, "/", 100), 0);
    EXPECT_LT(a->seen + b->seen, 50) << "it still opens for a fault that all clients see";
  });
}

TEST(GatewayBreaker, a_client_is_its_ipv6_network_or_its_ipv4_address_in_any_form) {
  EXPECT_EQ(client_key_of("2001:db8::1"), client_key_of("2001:DB8::ffff:2"));
  EXPECT_NE(client_key_of("2001:db8::1"), client_key_of("2001:db8:0:1::1"));
  EXPECT_EQ(client_key_of("::ffff:192.0.2.1"), client_key_of("192.0.2.1"));
  EXPECT_EQ(client_key_of("64:ff9b::c000:201"), client_key_of("192.0.2.1"));
}

TEST(GatewayOutliers, one_client_ejects_an_instance_only_for_itself) {
  with_two_instances("", "", [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    a->status = 503;
    EXPECT_EQ(co_await successes_of("2001:db8::1", f, "/", 40), 35);
    EXPECT_EQ(co_await successes_of("2001:db8:2::1", f, "/sound", 40), 40);
    EXPECT_GT(a->seen, 10);
    EXPECT_EQ(co_await successes_of("2001:db8:2::1", f, "/", 40), 39);
    EXPECT_EQ(co_await successes_of("2001:db8:3::1", f, "/", 40), 40);
  });
}

TEST(GatewayOutliers, the_timeouts_of_one_client_take_no_instance_from_the_others) {
  for (const char* route : {"deadline_ms: 100", "timeouts: {first_byte: 100ms}"}) {
    with_two_instances(route, "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
      a->status = b->status = kHang;
      EXPECT_EQ(co_await successes_of("192.0.2.1", f, "/", 20), 0);
      a->seen = b->seen = 0;
      EXPECT_EQ(co_await successes_of("192.0.2.2", f, "/good", 100), 100);
      EXPECT_GT(std::min(a->seen, b->seen), 20);
    });
  }
}

TEST(GatewayOutliers, an_instance_that_hangs_for_a_second_client_is_ejected_for_all) {
  with_two_instances("deadline_ms: 100", "", [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    a->status = kHang;
    EXPECT_EQ(co_await successes_of("192.0.2.1", f, "/", 40), 35);
    EXPECT_EQ(co_await successes_of("192.0.2.2", f, "/", 40), 39);
    EXPECT_EQ(co_await successes_of("192.0.2.3", f, "/", 40), 40);
  });
}

TEST(GatewayOutliers, an_ejection_for_one_client_does_not_keep_a_broken_instance_in_use) {
  with_two_instances("", "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->status = 503;
    EXPECT_EQ(co_await successes_of("192.0.2.1", f, "/", 40), 35);
    std::swap(a->status, b->status);
    EXPECT_EQ(co_await successes_of("192.0.2.2", f, "/", 40), 35);
    EXPECT_EQ(co_await successes_of("192.0.2.3", f, "/", 40), 39);
  });
}

TEST(GatewayOutliers, slow_requests_do_not_bring_back_an_instance_that_fails_its_check) {
  with_two_instances("deadline_ms: 100", "health_check: {interval: 1s}",
                     [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
                       b->health = 500;
                       co_await sleep(5s);
                       a->status = kHang;
                       EXPECT_EQ(co_await successes_of("192.0.2.1", f, "/", 5), 0);
                       EXPECT_EQ(co_await successes_of("192.0.2.2", f, "/good", 20), 20);
                       EXPECT_EQ(b->seen, 0);
                     });
}

TEST(GatewayOutliers, still_ejects_when_the_active_check_misfires) {
  with_two_instances("", "health_check: {interval: 1s}", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->health = b->health = 404;
    co_await sleep(5s);
    a->status = 503;
    EXPECT_EQ(co_await successes(f, "/", 40), 35);
  });
}

TEST(GatewayBalancing, an_instance_that_fails_at_once_attracts_no_requests) {
  for (const int status : {500, 429}) {
    with_two_instances("", "", [status](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
      a->status = status;
      b->delay = 50ms;
      co_await with_scope([f](Scope& scope) -> Task<> {
        for (int client = 0; client < 12; ++client) scope.go([f]() -> Task<> { (void)co_await successes(f, "/", 50); });
        co_return;
      });
      EXPECT_LT(a->seen, 360) << "its share is 300; status " << status;
    });
  }
}

Task<> ask_ignoring_failures(Fixture* f, int requests) {
  for (int i = 0; i < requests; ++i) (void)co_await f->get("/").result();
}

Task<> break_off(http::BodyWriter out) {
  co_await out.write("begin");
  co_await sleep(5ms);
  co_await Error::internal("crashed");
}

TEST(GatewayOutliers, a_response_that_breaks_off_is_a_failure) {
  with_two_instances("", "", [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    a->producer = break_off;
    co_await ask_ignoring_failures(f, 40);
    EXPECT_EQ(a->seen, 5);
    EXPECT_TRUE(has_text(state_of(f, "outlier_detection", a->in()), "last: the response broke off"));
  });
  with_two_instances(kBreaker, kNoEjection, [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    a->producer = break_off;
    co_await ask_ignoring_failures(f, 40);
    EXPECT_EQ(a->seen, 4);
  });
}

TEST(GatewayOutliers, a_download_that_its_client_abandons_is_no_failure) {
  with_two_instances(kBreaker, "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->producer = b->producer = [](http::BodyWriter out) -> Task<> {
      while (true) {
        co_await out.write("more");
        co_await sleep(10ms);
      }
    };
    for (int i = 0; i < 20; ++i) {
      const auto connection = co_await http::testing::RawConnection::open(f->address);
      co_await connection->send("GET / HTTP/1.1\r\nhost: h\r\n\r\n");
      co_await sleep(55ms);
    }
    for (const MechanismState& state : f->gateway->states()) EXPECT_EQ(state.reason, "") << state.kind;
  });
}

TEST(GatewayOutliers, ejects_a_hanging_instance_for_longer_each_time_while_retries_hide_it) {
  with_two_instances("timeouts: {first_byte: 200ms}", "", [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    a->status = kHang;
    EXPECT_EQ(co_await successes(f, "/", 40), 40);
    EXPECT_EQ(a->seen, 5);
    EXPECT_TRUE(has_text(state_of(f, "outlier_detection", a->in()), "ejected: for 10s"));
    EXPECT_TRUE(has_text(state_of(f, "timeouts", "app"), "first_byte_timeout: " + a->address.to_string()));
    co_await sleep(10s);
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_TRUE(has_text(state_of(f, "outlier_detection", a->in()), "ejected: for 20s"));
    for (int i = 0; i < 10; ++i) EXPECT_EQ(co_await websocket_status(f), 200);
    EXPECT_EQ(a->seen, 6);
    co_await f->gateway->set_switch({"outlier_detection", "", "off"});
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_GT(a->seen, 6);
  });
}

TEST(GatewayOutliers, ejects_at_most_half) {
  with_two_instances("", "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->status = b->status = 503;
    EXPECT_EQ(co_await successes(f, "/", 30), 0);
    EXPECT_EQ(std::min(a->seen, b->seen), 5);
    EXPECT_EQ(a->seen + b->seen, 30);
  });
}

TEST(GatewayOutliers, counts_abandoned_requests_only_after_the_configured_wait) {
  struct Case {
    std::string_view upstream;
    std::chrono::milliseconds patience;
    int lost;
  };
  constexpr std::string_view kCounted = "outlier_detection: {abandoned_after: 500ms}";
  for (const Case& tried : {Case{kCounted, 1s, 5}, Case{kCounted, 300ms, 10}, Case{"", 1s, 10}}) {
    for (const bool is_grpc : {false, true}) {
      with_two_instances("", tried.upstream, [&](Fixture* f, Scripted* a, Scripted*) -> Task<> {
        a->status = kHang;
        for (int i = 0; i < 40 && a->seen < 10; ++i) {
          if (is_grpc) {
            (void)co_await call_grpc(f, fmt::format("{}m", tried.patience.count()));
          } else {
            const auto connection = co_await http::testing::RawConnection::open(f->address);
            co_await connection->send("GET / HTTP/1.1\r\nhost: h\r\n\r\n");
            (void)co_await with_timeout(tried.patience, connection->response()).result();
          }
          co_await sleep(150ms);  // until the gateway takes the closed connection for abandoned
        }
        EXPECT_EQ(a->seen, tried.lost) << tried.upstream << ", gRPC: " << is_grpc;
      });
    }
  }
}

TEST(GatewayOutliers, does_not_blame_instances_for_impatient_or_broken_clients) {
  with_two_instances(kBreaker, "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->status = b->status = kHang;
    for (int i = 0; i < 20; ++i) {
      EXPECT_EQ((co_await call_grpc(f, "50m")).trailers.get("grpc-status"), "4");
      const auto connection = co_await http::testing::RawConnection::open(f->address);
      co_await connection->send("POST / HTTP/1.1\r\nhost: h\r\ncontent-length: 9\r\n\r\nhalf");
      co_await sleep(50ms);
    }
    a->status = b->status = 504;
    EXPECT_EQ(co_await successes(f, "/", 20, "connect-timeout-ms", "1"), 0);
    EXPECT_EQ(a->seen + b->seen, 60);
    for (const MechanismState& state : f->gateway->states()) EXPECT_EQ(state.reason, "") << state.kind;
  });
}

TEST(GatewayRetries, repeats_listed_methods_and_statuses_on_another_instance) {
  with_two_instances("retry: {attempts: 2, statuses: [503], methods: [get, put]}", kNoEjection,
                     [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
                       a->status = 503;
                       for (int i = 0; i < 10; ++i) {
                         http::Body body(std::make_unique<http::testing::PatternReader>(60'000, 1000), 60'000);
                         EXPECT_EQ((co_await f->ask("PUT", "/", std::move(body))).status, 200);
                         EXPECT_EQ(b->last_body.size(), 60'000U);
                       }
                       EXPECT_GT(a->seen, 0);
                       b->status = 503;
                       a->seen = b->seen = 0;
                       EXPECT_EQ((co_await f->ask("POST", "/")).status, 503);
                       EXPECT_EQ(a->seen + b->seen, 1);
                       EXPECT_EQ((co_await f->get("/")).status, 503);
                       EXPECT_EQ(a->seen + b->seen, 3);
                       co_await f->gateway->set_switch({"retry", "app", "off"});
                       EXPECT_EQ((co_await f->get("/")).status, 503);
                       EXPECT_EQ(a->seen + b->seen, 4);
                     });
}

TEST(GatewayRetries, repeats_bodies_up_to_the_configured_size) {
  with_two_instances("retry: {attempts: 2, statuses: [503], methods: [put], max_body_bytes: 200KB}", kNoEjection,
                     [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
                       a->status = b->status = 503;
                       for (const auto& [size, attempts] : {std::pair(200'000U, 2), {200'001U, 1}}) {
                         a->seen = b->seen = 0;
                         http::Body body(std::make_unique<http::testing::PatternReader>(size, 1000), size);
                         EXPECT_EQ((co_await f->ask("PUT", "/", std::move(body))).status, 503);
                         EXPECT_EQ(a->seen + b->seen, attempts);
                       }
                     });
}

TEST(GatewayRetries, stay_within_the_budget_which_successes_refill) {
  with_two_instances("retry: {statuses: [500]}", "retry_budget: {burst: 6, percent: 25}",
                     [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
                       a->status = b->status = 500;
                       for (const auto& [sound, retries] : {std::pair(0, 6), {8, 2}, {50, 6}}) {
                         EXPECT_EQ(co_await successes(f, "/sound", sound), sound);
                         a->seen = b->seen = 0;
                         EXPECT_EQ(co_await successes(f, "/", 20), 0);
                         EXPECT_EQ(a->seen + b->seen, 20 + retries);
                         EXPECT_EQ(state_of(f, "retry", "app"), "budget_exhausted: status 500");
                       }
                     });
}

TEST(GatewayRetries, never_return_to_an_instance_that_sent_retry_after) {
  with_two_instances("retry: {attempts: 5, statuses: [429]}", "", [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->status = b->status = 429;
    for (Scripted* instance : {a, b}) co_await instance->headers.add("retry-after", "7");
    EXPECT_EQ((co_await f->get("/")).header("retry-after"), "7");
    EXPECT_EQ(std::pair(a->seen, b->seen), std::pair(1, 1));
  });
}

/// Expects 504 and returns how many whole seconds it took.
Task<std::int64_t> seconds_to_timeout(Task<Answer> asking) {
  const auto start = steady_now();
  EXPECT_EQ((co_await std::move(asking)).status, 504);
  co_return (steady_now() - start) / 1s;
}

TEST(GatewayTimeouts, limit_each_attempt_and_all_together) {
  with_two_instances("deadline_ms: 5000, timeouts: {first_byte: 2s, idle: 3s}", "",
                     [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
                       const auto upload = [](std::size_t bytes) {
                         return http::Body(std::make_unique<http::testing::PatternReader>(bytes, 16'000));
                       };
                       a->status = b->status = kHang;
                       EXPECT_EQ(co_await seconds_to_timeout(f->ask("GET", "/")), 5);
                       EXPECT_EQ(a->seen + b->seen, 3);
                       EXPECT_EQ(co_await seconds_to_timeout(f->ask("POST", "/")), 2);
                       EXPECT_EQ(co_await seconds_to_timeout(f->ask("POST", "/", upload(200'000))), 2);
                       EXPECT_EQ(co_await seconds_to_timeout(f->ask("POST", "/deaf", upload(20'000'000))), 3);
                       co_await f->gateway->set_switch({"timeouts", "app", "off"});
                       EXPECT_EQ(co_await seconds_to_timeout(f->ask("POST", "/")), 5);
                       co_await f->gateway->set_switch({"timeouts", "app", "on"});
                       co_await f->reload_yaml(app_yaml("retry: false, timeouts: {first_byte: 1s}", ""));
                       EXPECT_EQ(co_await seconds_to_timeout(f->ask("GET", "/")), 1);
                     });
}

TEST(GatewayTimeouts, abort_a_silent_response) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", endless_response);
    co_await f->start_yaml(app_yaml("timeouts: {idle: 7s}", ""));
    const auto start = steady_now();
    EXPECT_FALSE(co_await f->get("/").result());
    EXPECT_EQ((steady_now() - start) / 1s, 7);
    EXPECT_TRUE(has_text(state_of(f, "timeouts", "app"), "idle_timeout"));
  });
}

TEST(GatewayTimeouts, skip_an_address_that_drops_packets) {
  with_two_instances("", "", [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    co_await f->reload_yaml(fmt::format(R"(
upstreams: {{"http://legacy": {{addresses: ["black-hole:80", "{}"], connect_timeout: 300ms, {}}}}}
routes: [{{path_prefix: /, url: "http://legacy", deadline_ms: 500, retry: false}}])",
                                        a->address.to_string(), kNoEjection));
    for (const bool websocket : {false, true}) {
      co_await sleep(5s);
      for (int i = 0; i < 12; ++i) {
        if (websocket) EXPECT_EQ(co_await websocket_status(f), 200);
        if (!websocket) EXPECT_EQ((co_await f->ask("POST", "/", "body")).status, 200);
      }
      EXPECT_TRUE(has_text(state_of(f, "instance", "http://legacy@black-hole:80"), "unreachable: cannot connect"));
    }
  });
}

constexpr std::string_view kChecked = "health_check: {interval: 1s, timeout: 500ms}";

TEST(GatewayHealth, takes_an_instance_out_and_back_but_ignores_blips) {
  with_two_instances("", kChecked, [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    for (int i = 0; i < 20; ++i) {
      a->health = i % 2 == 0 ? 500 : 200;
      co_await sleep(1500ms);
      EXPECT_EQ(state_of(f, "health_check", a->in()), "healthy");
    }
    a->health = kHang;
    co_await sleep(5s);
    EXPECT_EQ(state_of(f, "health_check", a->in()), "unhealthy: no response within 500 ms");
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    a->health = 200;
    co_await sleep(800ms);
    EXPECT_NE(state_of(f, "health_check", a->in()), "healthy");
    EXPECT_EQ(a->seen, 0);
    co_await sleep(2s);
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_GT(a->seen, 0);
  });
}

TEST(GatewayHealth, keeps_all_instances_when_the_check_misfires) {
  with_two_instances("", kChecked, [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    a->health = b->health = 404;
    co_await sleep(5s);
    EXPECT_EQ(state_of(f, "health_check", b->in()), "unhealthy: the check returned status 404");
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_GT(std::min(a->seen, b->seen), 0);
    EXPECT_TRUE(has_text(state_of(f, "panic_threshold", "app"), "ignoring_checks: 0 of 2"));
    b->health = 200;
    a->seen = 0;
    co_await f->reload_yaml(app_yaml("", std::string(kChecked) + ", panic_threshold: 60"));
    co_await sleep(60s);
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_GT(a->seen, 0);
    EXPECT_TRUE(has_text(state_of(f, "panic_threshold", "app"), "ignoring_checks: 1 of 2"));
  });
}

TEST(GatewayHealth, speaks_the_grpc_health_protocol) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    const auto statuses = std::make_shared<grpc::HealthStatuses>();
    grpc::Server services;
    services.add(grpc::health_definition(statuses));
    http::Server server([&](http::Request request) { return services.handle(std::move(request)); });
    const net::Address address = co_await server.listen(http::testing::any_port());
    f->resolver->set("app", {{.address = {address.ip(), 1}}});
    co_await f->start_yaml(
        app_yaml("", fmt::format("health_check: {{grpc_service: app.App, port: {}}}", address.port())));
    const auto state = [&] { return state_of(f, "health_check", "app@" + address.ip() + ":1"); };
    co_await sleep(20s);
    EXPECT_EQ(state(), "unhealthy: the check returned grpc-status 5");
    statuses->set("app.App", grpc::ServingStatus::kServing);
    co_await sleep(20s);
    EXPECT_EQ(state(), "healthy");
    statuses->stop();
    co_await sleep(20s);
    EXPECT_EQ(state(), "unhealthy: the check returned NOT_SERVING");
    co_await server.stop(0s);
  });
}

TEST(GatewayFaults, loses_no_request_to_an_instance_that_keeps_dying) {
  with_two_instances("circuit_breaker: true", kChecked, [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    bool done = false;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int client = 0; client < 3; ++client) {
        scope.go([&]() -> Task<> {
          while (!done) {
            EXPECT_EQ(co_await successes(f, "/", 1), 1);
            co_await sleep(500ms);
          }
        });
      }
      for (int round = 0; round < 5; ++round) {
        // It dies with requests in flight.
        a->status = kHang;
        co_await sleep(2s);
        co_await a->server->stop(0s);
        co_await sleep(5s);
        a->status = 200;
        a->seen = 0;
        co_await a->listen(a->address);
        co_await sleep(12s);
        EXPECT_GT(a->seen, 0) << round;
      }
      done = true;
    });
  });
}

TEST(GatewayFaults, turns_garbage_into_the_standard_error) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    const auto listener = co_await http::testing::RawListener::open(http::testing::any_port());
    f->add_instance("app", listener->address());
    co_await f->start_yaml(R"(
routes:
  - {path_prefix: /, service: app, protocol: http1, retry: false}
  - {path_prefix: /h2, service: app, retry: false})");
    std::string garbage;
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        while (true) {
          const auto connection = co_await listener->accept();
          (void)co_await connection->receive_more();
          (void)co_await connection->send(garbage).result();
          (void)co_await connection->receive_to_end();
        }
      });
      for (const std::string& text :
           {std::string("SSH-2.0-garbage\r\n\r\n"), std::string("HTTP/1.1 2000 garbage\r\n\r\n"),
            std::string("HTTP/1.1 200 OK\r\ncontent-length: garbage\r\n\r\n"),
            "HTTP/1.1 200 OK\r\ngarbage: " + std::string(100'000, 'x')}) {
        garbage = text;
        for (const auto& [path, status] : {std::pair("/", 502), {"/h2", 503}}) {
          const Answer answer = (co_await f->get(path).result()).value_or(Answer());
          EXPECT_EQ(answer.status, status) << text.substr(0, 40);
          EXPECT_TRUE(has_text(answer.body, R"({"error":{"code":"UNAVAILABLE","message":"app )"));
          EXPECT_FALSE(answer.body.contains("garbage") || answer.body.contains("127.0.0.1")) << answer.body;
        }
        EXPECT_EQ((co_await websocket_status(f).result()).value_or(0), 502);
        co_await sleep(2s);
      }
      scope.cancel();
    }).result();
  });
}

TEST(GatewayFaults, reads_a_response_that_arrives_byte_by_byte) {
  with_simulated_gateway([](Fixture* f) -> Task<> {
    const auto listener = co_await http::testing::RawListener::open(http::testing::any_port());
    f->add_instance("app", listener->address());
    co_await f->start_yaml(app_yaml("protocol: http1", ""));
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { EXPECT_EQ((co_await f->get("/")).body, "ok"); });
      const auto connection = co_await listener->accept();
      (void)co_await connection->request();
      for (const char byte :
           std::string_view("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n")) {
        co_await connection->send({byte});
        co_await sleep(10ms);
      }
    });
  });
}

TEST(GatewaySwitches, drain_an_instance_and_outlast_its_registration) {
  with_two_instances(kBreaker, kChecked, [](Fixture* f, Scripted* a, Scripted* b) -> Task<> {
    EXPECT_EQ(f->gateway->set_switch({"instance", "ap", "off"}).error().code(), Code::kNotFound);
    EXPECT_EQ(f->gateway->set_switch({"instance", "app", "of"}).error().code(), Code::kInvalidArgument);
    co_await f->gateway->set_switch({"instance", a->in(), "off"});
    f->announce("app");
    co_await sleep(2s);
    EXPECT_FALSE(f->telemetry.metrics().text().contains(a->address.to_string()));
    f->add_instance("app", b->address);
    EXPECT_EQ(co_await successes(f, "/", 20), 20);
    EXPECT_EQ(a->seen, 0);
    EXPECT_TRUE(has_text(f->telemetry.metrics().text(), R"(enabled{kind="instance",name=")" + a->in() + "\"} 0"));
    co_await f->gateway->set_switch({"instance", "app", "off"});
    EXPECT_EQ((co_await f->get("/")).status, 503);
    co_await f->gateway->set_switch({"instance", "", "on"});
    EXPECT_EQ(co_await successes(f, "/", 30), 30);
    EXPECT_GT(a->seen, 0);
  });
}

TEST(GatewayProtectionSettings, apply_to_a_url_with_a_default_port) {
  with_two_instances("", "", [](Fixture* f, Scripted* a, Scripted*) -> Task<> {
    co_await f->reload_yaml(fmt::format(R"(
upstreams: {{"http://legacy:80/": {{addresses: ["{}"]}}}}
routes: [{{path_prefix: /, url: "http://legacy:80/"}}])",
                                        a->address.to_string()));
    EXPECT_EQ((co_await f->get("/")).status, 200);
  });
  EXPECT_TRUE(has_text(refusal_of("upstreams: {'http://legacy': {}, 'http://legacy:80': {}}"), "listed twice"));
}

TEST(GatewayProtectionSettings, refuses_values_out_of_range) {
  for (const auto& [route, upstream, message] : std::vector<std::array<const char*, 3>>{
           {"circuit_breaker: {probes: 0}", "", "circuit_breaker.probes: expected 1 to"},
           {"circuit_breaker: {window: 0s}", "", "circuit_breaker.window: expected"},
           {"retry: {attempts: 11}", "", "retry.attempts: expected 1 to 10"},
           {"retry: {statuses: [5]}", "", "retry.statuses: expected 200 to 599"},
           {"", "health_check: {path: health}", "health_check.path: expected a path"},
           {"", "health_check: {path: /health, grpc: true}", "a gRPC check has no path"},
           {"", "addresses: ['unix:app.sock']", "an absolute path"},
           {"", "addresses: [no-port]", "addresses[0]"}}) {
    EXPECT_TRUE(has_text(refusal_of(app_yaml(route, upstream)), message));
  }
}

}  // namespace

}  // namespace skerry::platform::gateway
