// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/periodic.h"

#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/sim/simulation.h"

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

/// When the rounds began, from the start, in simulated time.
struct SeenRounds {
  std::vector<std::chrono::nanoseconds> times;
  std::vector<std::string> failures;
  Result<> outcome;
};

SeenRounds watch_rounds(Rounds rounds, Result<> result, bool tolerates_failures) {
  SeenRounds seen;
  sim::Simulation simulation({.seed = 1});
  const Result<> ran = simulation.run([&]() -> Task<> {
    const auto start = steady_now();
    std::function<void(Error)> note;
    if (tolerates_failures) note = [&](const Error& error) { seen.failures.emplace_back(error.message()); };
    Task<> repeating = run_periodically(
        rounds,
        [&]() -> Task<> {
          seen.times.push_back(steady_now() - start);
          co_await Result<>(result);
        },
        note);
    seen.outcome = co_await with_timeout(1000s, std::move(repeating)).result();
  });
  EXPECT_TRUE(ran.has_value());
  return seen;
}

TEST(Periodic, pauses_vary_and_are_never_longer_than_the_interval) {
  const SeenRounds seen = watch_rounds({.interval = 10s}, {}, false);
  ASSERT_GE(seen.times.size(), 100U);
  EXPECT_LT(seen.times.front(), 1s);
  std::set<std::chrono::milliseconds> pauses;
  for (std::size_t i = 1; i < seen.times.size(); ++i)
    pauses.insert(std::chrono::floor<std::chrono::milliseconds>(seen.times[i] - seen.times[i - 1]));
  EXPECT_GT(pauses.size(), 50U);
  EXPECT_GE(*pauses.begin(), 9s);
  // Timers round up to a millisecond.
  EXPECT_LE(*pauses.rbegin(), 10s + 2ms);
}

TEST(Periodic, may_pause_before_the_first_round) {
  EXPECT_GE(watch_rounds({.interval = 10s, .pauses_first = true}, {}, false).times.front(), 9s);
}

TEST(Periodic, a_failure_ends_it) {
  const SeenRounds seen = watch_rounds({.interval = 10s}, fail(Error::unavailable("away")), false);
  EXPECT_EQ(seen.times.size(), 1U);
  EXPECT_EQ(seen.outcome.error().message(), "away");
}

TEST(Periodic, goes_on_after_a_failure_that_someone_takes) {
  const SeenRounds seen = watch_rounds({.interval = 10s}, fail(Error::unavailable("away")), true);
  EXPECT_GE(seen.times.size(), 100U);
  EXPECT_EQ(seen.failures, std::vector<std::string>(seen.times.size(), "away"));
  EXPECT_EQ(seen.outcome.error().code(), Code::kDeadlineExceeded);
}

}  // namespace
}  // namespace skerry::internal
