// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/simulation.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "skerry/async/blocking.h"
#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/net/listener.h"
#include "skerry/sim/seeds.h"

namespace skerry::sim {
namespace {

using namespace std::chrono_literals;

TEST(Simulation, returns_task_result) {
  EXPECT_EQ(*Simulation().run([]() -> Task<int> { co_return 7; }), 7);
  const Result<> failed = Simulation().run([]() -> Task<> { co_await Error::not_found("nobody"); });
  EXPECT_EQ(failed.error().message(), "nobody");
  EXPECT_THROW((void)Simulation().run([]() -> Task<> {
    panic("a bug");
    co_return;
  }),
               Panic);
}

TEST(Simulation, sleeps_for_years_instantly) {
  Simulation simulation({.time_limit = std::chrono::hours(24 * 365 * 3)});
  const auto date = system_now();
  const Result<> outcome = simulation.run([]() -> Task<> {
    const auto begun = steady_now();
    co_await sleep(std::chrono::hours(24 * 365));
    EXPECT_GE(steady_now() - begun, std::chrono::hours(24 * 365));
    EXPECT_LE(steady_now() - begun, std::chrono::hours(24 * 365) + 1ms);
  });
  EXPECT_TRUE(outcome);
  EXPECT_GT(system_now() - date, std::chrono::hours(24 * 364));
}

TEST(Simulation, time_does_not_advance_while_a_task_is_runnable) {
  const Result<> outcome = Simulation().run([]() -> Task<> {
    int steps = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      const auto begun = steady_now();
      scope.go([&]() -> Task<> {
        for (int i = 0; i < 1000; ++i) {
          co_await yield();
          ++steps;
        }
        EXPECT_EQ(steady_now(), begun);
      });
      co_await sleep(1ms);
      EXPECT_EQ(steps, 1000);
    });
  });
  EXPECT_TRUE(outcome);
}

std::vector<int> order_of_tasks(std::uint64_t seed) {
  std::vector<int> order;
  Simulation simulation({.seed = seed});
  (void)simulation.run([&]() -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 4; ++i) {
        scope.go(
            [&order](int number) -> Task<> {
              order.push_back(number);
              co_return;
            },
            i);
      }
      co_return;
    });
  });
  return order;
}

TEST(Simulation, seed_determines_scheduling_order) {
  std::set<std::vector<int>> orders;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    const std::vector<int> order = order_of_tasks(seed);
    EXPECT_EQ(order_of_tasks(seed), order);
    orders.insert(order);
  }
  EXPECT_EQ(orders.size(), 24U);
}

/// Exercises every source of randomness.
std::uint64_t trace_of(std::uint64_t seed) {
  Simulation simulation({.seed = seed, .network = {.break_chance = 0.01}, .workers = 2});
  simulation.add_host("server", [](Host& host) -> Task<> {
    auto listener = co_await net::Listener::open({host.address(80), nullptr});
    for (;;) {
      auto stream = co_await listener->accept();
      co_await net::write_all(*stream, random_id());
      co_await blocking([&host] { return host.disk().create_directories(random_id()); });
    }
  });
  (void)simulation.run([]() -> Task<> {
    for (int i = 0; i < 20; ++i) {
      (void)co_await with_timeout(5ms, net::connect(net::HostPort{"server", 80})).result();
      std::optional<int> never;
      Channel<int> channel(0);
      co_await select(channel.on_receive(never), after(std::chrono::milliseconds(random_below(3))));
    }
  });
  return simulation.trace_hash();
}

TEST(Simulation, same_seed_produces_same_trace) {
  std::set<std::uint64_t> traces;
  for_each_seed(200, [&](std::uint64_t seed) {
    const std::uint64_t trace = trace_of(seed);
    EXPECT_EQ(trace_of(seed), trace);
    EXPECT_TRUE(traces.insert(trace).second);
  });
}

TEST(Simulation, reports_blocked_tasks_on_deadlock) {
  const Result<> outcome = Simulation().run([]() -> Task<> {
    Channel<int> channel(0);
    co_await channel.receive();
  });
  EXPECT_EQ(outcome.error().code(), Code::kAborted);
  EXPECT_NE(outcome.error().message().find("channel receive"), std::string::npos) << outcome.error().message();
}

TEST(Simulation, stops_livelocked_tasks) {
  const Result<> outcome = Simulation().run([]() -> Task<> {
    for (;;) co_await yield();
  });
  EXPECT_NE(outcome.error().message().find("simulated time cannot advance"), std::string::npos);
}

TEST(Simulation, fails_at_time_limit) {
  Simulation simulation({.time_limit = std::chrono::hours(1)});
  const Result<> outcome = simulation.run([]() -> Task<> {
    for (;;) co_await sleep(1s);
  });
  EXPECT_EQ(outcome.error().code(), Code::kDeadlineExceeded);
}

TEST(Simulation, blocking_calls_take_time_and_complete_out_of_order) {
  std::set<std::vector<int>> orders;
  for_each_seed(2000, [&](std::uint64_t seed) {
    std::vector<int> order;
    Simulation simulation({.seed = seed});
    simulation.test_host().set_blocking_delay(100ms);
    const Result<> outcome = simulation.run([&]() -> Task<> {
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 3; ++i) {
          scope.go([&order, i]() -> Task<> { co_await blocking([&order, i] { order.push_back(i); }); });
        }
        co_return;
      });
    });
    EXPECT_TRUE(outcome);
    orders.insert(order);
  });
  EXPECT_EQ(orders.size(), 6U);
}

TEST(Simulation, preserves_thread_clock_and_randomness) {
  {
    const Simulation simulation;
  }
  const std::uint64_t first = random_u64();
  {
    const Simulation simulation;
  }
  EXPECT_NE(random_u64(), first);
  EXPECT_GE(steady_now(), std::chrono::steady_clock::now() - 10s);
}

}  // namespace
}  // namespace skerry::sim
