// SPDX-License-Identifier: Apache-2.0
//
// Tests the client pool against two servers under network delays, broken connections, partitions, kills, power loss and
// pauses. Invariants: each response matches its request, a non-retryable request is handled at most once, a "never
// processed" error is accurate, the connection limit is never exceeded, everything recovers afterwards, and no
// connection is left open at the end.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "tests/support/long_form.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/http/client.h"
#include "skerry/http/http_error.h"
#include "skerry/http/server.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry::http {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kServers = 2;
constexpr int kCallers = 8;
constexpr int kRequestsPerCaller = 6;
constexpr std::size_t kMaxBodyBytes = 100'000;

std::chrono::milliseconds random_ms(std::uint64_t below) { return std::chrono::milliseconds(random_below(below)); }

/// The expected response to a request; any other response belongs to a different request.
std::string answer_to(const std::string& id) { return id + std::string(std::hash<std::string>()(id) % 3000, '.'); }

class PoolSimulation {
 public:
  PoolSimulation(std::uint64_t seed, Protocol protocol)
      : simulation_({.seed = seed}),
        options_({.protocol = protocol,
                  .max_connections_per_endpoint = 1 + random_below(4),
                  .connect_timeout = 200ms,
                  .idle_timeout = 50ms + random_ms(500),
                  .keepalive_interval = protocol == Protocol::kHttp2 ? 500ms : 0ms,
                  .keepalive_timeout = 500ms,
                  .write_timeout = 1s,
                  .backoff = {.first = 10ms, .max = 200ms}}) {
    if (random_below(2) == 0) options_.retry = RetryPolicy{.backoff = {.first = 5ms, .max = 50ms}};
    simulation_.network().options().max_delay = random_ms(20);
    simulation_.network().options().break_chance = random_below(2) == 0 ? 0 : 0.02;
    for (std::size_t i = 0; i < kServers; ++i) {
      servers_[i] =
          &simulation_.add_host("server-" + std::to_string(i), [this](sim::Host& host) { return serve(host); });
    }
  }

  std::uint64_t run() {
    const Result<> outcome = simulation_.run([this] { return test(); });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
    return simulation_.trace_hash();
  }

 private:
  Task<> serve(sim::Host& host) {
    Server server([this](Request request) { return handle(std::move(request)); },
                  {.body_timeout = 1s, .idle_timeout = 2s, .write_timeout = 1s});
    co_await server.listen(host.address(80));
    Event never;
    co_await never.wait();
  }

  Task<Response> handle(Request request) {
    const std::string id = request.target.substr(1);
    ++handled_[id];
    co_await sleep(random_ms(30));
    const std::string body = co_await request.body.read_all(kMaxBodyBytes);
    EXPECT_EQ(body, request.method == "POST" ? answer_to(id) : "");
    co_return text(answer_to(id));
  }

  Task<> test() {
    {
      Client client(options_);
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int caller = 0; caller < kCallers; ++caller) scope.go(&PoolSimulation::call, this, &client, caller);
        scope.go(&PoolSimulation::make_trouble, this);
        co_return;
      });
      co_await recover(&client);
    }
    // Long enough for the timeouts on both sides.
    co_await sleep(10s);
    EXPECT_EQ(simulation_.network().open_streams(simulation_.test_host()), 0U);
    for (const sim::Host* server : servers_) EXPECT_EQ(simulation_.network().open_streams(*server), 0U);
  }

  Task<> call(Client* client, int caller) {
    for (int i = 0; i < kRequestsPerCaller; ++i) {
      co_await sleep(random_ms(100));
      co_await request_once(client, std::to_string(caller) + "-" + std::to_string(i));
      const std::size_t allowed = kServers * options_.max_connections_per_endpoint;
      EXPECT_LE(simulation_.network().open_streams(simulation_.test_host()), allowed);
    }
  }

  Task<> request_once(Client* client, std::string id) {
    const bool post = random_below(2) == 0;
    const std::string authority = "server-" + std::to_string(random_below(kServers)) + ":80";
    Request request({.method = post ? "POST" : "GET", .target = "/" + id, .authority = authority});
    if (post) request.body = Body(answer_to(id));
    const Result<std::string> answer =
        co_await with_timeout(1ms + random_ms(1000), exchange(client, std::move(request))).result();
    if (answer) {
      EXPECT_EQ(*answer, answer_to(id));
      EXPECT_GE(handled_[id], 1);
    } else if (is_retry_safe(answer.error())) {
      EXPECT_EQ(handled_[id], 0) << (post ? "POST: " : "GET: ") << answer.error().to_string();
    }
    if (post) EXPECT_LE(handled_[id], 1);
  }

  static Task<std::string> exchange(Client* client, Request request) {
    Response response = co_await client->send(std::move(request));
    EXPECT_EQ(response.status, 200);
    co_return co_await response.body.read_all(kMaxBodyBytes);
  }

  Task<> make_trouble() {
    for (std::uint64_t left = random_below(6); left > 0; --left) {
      co_await sleep(random_ms(200));
      sim::Host& server = *servers_[random_below(kServers)];
      switch (random_below(5)) {
        case 0:
          server.kill();
          break;
        case 1:
          server.crash();
          break;
        case 2:
          server.pause();
          break;
        case 3:
          simulation_.network().isolate(server);
          break;
        default:
          simulation_.network().break_connections(server);
      }
      co_await sleep(random_ms(300));
      server.resume();
      server.start();
      simulation_.network().heal();
    }
    simulation_.network().options().break_chance = 0;
  }

  /// Checks that both servers respond within a few attempts.
  Task<> recover(Client* client) {
    for (std::size_t i = 0; i < kServers; ++i) {
      const std::string id = "after-" + std::to_string(i);
      Result<std::string> answer = skerry::fail(Error::unavailable(""));
      for (int attempt = 0; attempt < 10 && !answer; ++attempt) {
        co_await sleep(300ms);
        Request request({.method = "GET", .target = "/" + id, .authority = "server-" + std::to_string(i) + ":80"});
        answer = co_await with_timeout(1s, exchange(client, std::move(request))).result();
      }
      EXPECT_TRUE(answer) << "a server is not reached any more: " << answer.error().to_string();
    }
  }

  sim::Simulation simulation_;
  ClientOptions options_;
  std::array<sim::Host*, kServers> servers_{};
  std::map<std::string, int> handled_;
};

TEST(HttpPoolSimulation, http1_responses_match_requests_under_all_faults) {
  sim::for_each_seed(skerry::testing::seeds_out_of(1000),
                     [](std::uint64_t seed) { PoolSimulation(seed, Protocol::kHttp1).run(); });
}

TEST(HttpPoolSimulation, http2_responses_match_requests_under_all_faults) {
  sim::for_each_seed(skerry::testing::seeds_out_of(1000),
                     [](std::uint64_t seed) { PoolSimulation(seed, Protocol::kHttp2).run(); });
}

TEST(HttpPoolSimulation, same_seed_produces_same_trace) {
  sim::for_each_seed(20, [](std::uint64_t seed) {
    for (const Protocol protocol : {Protocol::kHttp1, Protocol::kHttp2}) {
      const std::uint64_t trace = PoolSimulation(seed, protocol).run();
      EXPECT_EQ(PoolSimulation(seed, protocol).run(), trace);
    }
  });
}

}  // namespace
}  // namespace skerry::http
