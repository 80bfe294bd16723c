// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/eventually.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/sim/simulation.h"

namespace skerry::testing {
namespace {

using namespace std::chrono_literals;

/// Runs the body in simulated time, so that the number of checks does not depend on the machine's load.
Result<> simulate(std::function<Task<>()> body) {
  sim::Simulation simulation({.seed = 1});
  return simulation.run(std::move(body));
}

TEST(Eventually, checks_once_even_with_a_zero_timeout) {
  int checks = 0;
  EXPECT_TRUE(simulate([&]() -> Task<> { co_await eventually([&] { return ++checks == 1; }, {.timeout = 0ms}); }));
  EXPECT_EQ(checks, 1);
}

TEST(Eventually, polls_a_bool_condition_at_the_interval) {
  const Result<> outcome = simulate([]() -> Task<> {
    int checks = 0;
    const auto start = steady_now();
    co_await eventually([&] { return ++checks == 4; }, {.poll_interval = 1s});
    EXPECT_EQ(checks, 4);
    EXPECT_EQ(std::chrono::round<std::chrono::seconds>(steady_now() - start).count(), 3);
  });
  EXPECT_TRUE(outcome);
}

TEST(Eventually, awaits_a_task_condition) {
  int checks = 0;
  const Result<> outcome = simulate([&]() -> Task<> {
    co_await eventually([&]() -> Task<bool> {
      co_await sleep(5ms);
      co_return ++checks == 3;
    });
  });
  EXPECT_TRUE(outcome);
  EXPECT_EQ(checks, 3);
}

TEST(Eventually, a_zero_interval_yields_to_other_tasks_without_sleeping) {
  bool done = false;
  const Result<> outcome = simulate([&]() -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      const auto start = steady_now();
      scope.go([&]() -> Task<> {
        co_await yield();
        done = true;
      });
      co_await eventually([&] { return done; }, {.poll_interval = 0ms});
      EXPECT_TRUE(done);
      EXPECT_LT(steady_now() - start, 1ms);
    });
  });
  EXPECT_TRUE(outcome);
}

TEST(Eventually, fails_with_the_error_of_the_condition) {
  int checks = 0;
  Result<> waited;
  const Result<> outcome = simulate([&]() -> Task<> {
    waited = co_await eventually([&]() -> Task<bool> {
               if (++checks == 2) co_return Error::not_found("no such order");
               co_return false;
             }).result();
  });
  EXPECT_TRUE(outcome);
  ASSERT_FALSE(waited);
  EXPECT_EQ(waited.error().code(), Code::kNotFound);
  EXPECT_EQ(checks, 2);
}

TEST(Eventually, the_timeout_error_names_the_calling_line) {
  Result<> waited;
  int line = 0;
  const Result<> outcome = simulate([&]() -> Task<> {
    const auto start = steady_now();
    line = __LINE__ + 1;
    waited = co_await eventually([] { return false; }, {.timeout = 2s}).result();
    EXPECT_EQ(std::chrono::floor<std::chrono::seconds>(steady_now() - start).count(), 2);
  });
  EXPECT_TRUE(outcome);
  ASSERT_FALSE(waited);
  EXPECT_EQ(waited.error().code(), Code::kDeadlineExceeded);
  const std::string expected = fmt::format("eventually_test.cc:{}: the condition was still false after 2000 ms", line);
  EXPECT_TRUE(waited.error().message().ends_with(expected)) << waited.error().message();
}

TEST(Eventually, cancellation_ends_the_wait) {
  for (const std::chrono::milliseconds interval : {0ms, 1ms}) {
    int checks = 0;
    const Result<> outcome = simulate([&]() -> Task<> {
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        const auto condition = [&] {
          if (++checks == 3) scope.cancel();
          return checks == 10;
        };
        co_await eventually(condition, {.poll_interval = interval});
        ADD_FAILURE() << "the wait succeeded after cancellation";
      }).result();
    });
    EXPECT_TRUE(outcome);
    EXPECT_EQ(checks, 3);
  }
}

}  // namespace
}  // namespace skerry::testing
