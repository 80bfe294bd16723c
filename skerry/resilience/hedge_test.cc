// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/hedge.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/async/sync.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

Task<int> answer(int value) { co_return value; }
Task<int> answer_late(int value) {
  co_await sleep(5ms);
  co_return value;
}
Task<int> refuse(Error error) { co_return error; }
Task<int> hang() {
  co_await sleep(24h);
  co_return 0;
}

// Calls tries[0], then tries[1]; reports how many were called.
struct Hedged {
  Result<int> result;
  std::size_t calls = 0;
};
Hedged hedged(HedgePolicy policy, std::vector<std::function<Task<int>()>> tries) {
  std::size_t calls = 0;
  Result<int> result = Runtime({.workers = 1}).run([&] { return hedge(policy, [&] { return tries.at(calls++)(); }); });
  return {std::move(result), calls};
}

TEST(Hedge, does_not_hedge_fast_first_attempt) {
  const Hedged outcome = hedged({.delay = 1h}, {[] { return answer(1); }});
  EXPECT_EQ(outcome.result, 1);
  EXPECT_EQ(outcome.calls, 1U);
}

TEST(Hedge, returns_second_result_and_cancels_slow_first_attempt) {
  const Hedged outcome = hedged({.delay = 1ms}, {hang, [] { return answer(2); }});
  EXPECT_EQ(outcome.result, 2);
}

TEST(Hedge, returns_error_if_first_attempt_fails_before_hedging) {
  const Hedged outcome = hedged({.delay = 1h}, {[] { return refuse(Error::unavailable("down")); }});
  EXPECT_EQ(outcome.result.error(), Error::unavailable("down"));
}

// Completes after the second attempt starts, or after it finishes if that attempt never suspends.
Task<int> end_after(Event& second, Result<int> result) {
  co_await second.wait();
  co_await yield();
  co_return co_await std::move(result);
}
Task<int> fail_as_second(Event& second, int steps) {
  second.set();
  for (int i = 0; i < steps; ++i) co_await yield();
  co_return Error::unavailable("second");
}

TEST(Hedge, waits_for_other_attempt_after_retryable_error) {
  Event second;
  EXPECT_EQ(
      hedged({.delay = 1ms}, {[&] { return end_after(second, 1); }, [&] { return fail_as_second(second, 0); }}).result,
      1);
}

TEST(Hedge, returns_non_retryable_error) {
  EXPECT_EQ(hedged({.delay = 1ms}, {hang, [] { return refuse(Error::not_found("x")); }}).result.error(),
            Error::not_found("x"));
}

TEST(Hedge, fails_when_both_tries_fail) {
  Event second;
  const auto first = [&] { return end_after(second, fail(Error::unavailable("first"))); };
  const Hedged outcome = hedged({.delay = 1ms}, {first, [&] { return fail_as_second(second, 9); }});
  EXPECT_EQ(outcome.result.error(), Error::unavailable("second"));
}

TEST(Hedge, does_not_hedge_without_budget) {
  RetryBudget budget(2);
  EXPECT_EQ(hedged({.delay = 1ms, .budget = &budget}, {hang, [] { return answer(2); }}).result, 2);
  const Hedged outcome = hedged({.delay = 1ms, .budget = &budget}, {[] { return answer_late(1); }});
  EXPECT_EQ(outcome.result, 1);
  EXPECT_EQ(outcome.calls, 1U);
}

}  // namespace
}  // namespace skerry
