// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/circuit_breaker.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/resilience/retry_after.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using State = CircuitBreaker::State;
using Outcome = CircuitBreaker::Outcome;

constexpr CircuitBreaker::TimePoint kStart{};
const CircuitBreakerPolicy kPolicy{.min_calls = 4, .window = 10s, .open_time = 5s, .probes = 2};

void call(CircuitBreaker& breaker, Outcome outcome, CircuitBreaker::TimePoint now = kStart) {
  const Result<CircuitBreaker::Permit> permit = breaker.admit(now);
  ASSERT_TRUE(permit);
  breaker.ended(*permit, outcome, now);
}

void call(CircuitBreaker& breaker, int times, Outcome outcome, CircuitBreaker::TimePoint now = kStart) {
  for (int i = 0; i < times; ++i) call(breaker, outcome, now);
}

TEST(CircuitBreaker, opens_when_failure_ratio_is_too_high) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 4, Outcome::kSucceeded);
  call(breaker, 3, Outcome::kFailed);
  EXPECT_EQ(breaker.state(), State::kClosed);
  call(breaker, Outcome::kFailed);
  EXPECT_EQ(breaker.state(), State::kOpen);
}

TEST(CircuitBreaker, stays_closed_below_minimum_calls) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 3, Outcome::kFailed);
  call(breaker, 9, Outcome::kUnknown);
  EXPECT_EQ(breaker.state(), State::kClosed);
}

TEST(CircuitBreaker, forgets_calls_that_are_older_than_the_window) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 3, Outcome::kFailed);
  call(breaker, Outcome::kFailed, kStart + 10s);
  EXPECT_EQ(breaker.state(), State::kClosed);
  call(breaker, 3, Outcome::kFailed, kStart + 19s);
  EXPECT_EQ(breaker.state(), State::kOpen) << "the window moves on by a tenth at a time";
}

TEST(CircuitBreaker, rejects_with_retry_after_while_open) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 4, Outcome::kFailed);
  const Result<CircuitBreaker::Permit> refused = breaker.admit(kStart + 2s);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), Code::kUnavailable);
  EXPECT_EQ(retry_after(refused.error()), 3s);
}

TEST(CircuitBreaker, closes_after_as_many_successes_as_there_are_probes) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 4, Outcome::kFailed);
  call(breaker, Outcome::kSucceeded, kStart + 5s);
  EXPECT_EQ(breaker.state(), State::kHalfOpen);
  call(breaker, Outcome::kSucceeded, kStart + 5s);
  EXPECT_EQ(breaker.state(), State::kClosed);
  call(breaker, 3, Outcome::kFailed, kStart + 5s);
  EXPECT_EQ(breaker.state(), State::kClosed) << "what was before counts no more";
}

TEST(CircuitBreaker, reopens_when_probe_fails) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 4, Outcome::kFailed);
  call(breaker, Outcome::kSucceeded, kStart + 5s);
  call(breaker, Outcome::kFailed, kStart + 6s);
  EXPECT_EQ(breaker.state(), State::kOpen);
  EXPECT_FALSE(breaker.admit(kStart + 10s));
  EXPECT_TRUE(breaker.admit(kStart + 11s));
}

TEST(CircuitBreaker, limits_concurrent_probes) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 4, Outcome::kFailed);
  const auto probe = breaker.admit(kStart + 5s);
  ASSERT_TRUE(probe && breaker.admit(kStart + 5s));
  EXPECT_FALSE(breaker.admit(kStart + 5s));
  breaker.ended(*probe, Outcome::kUnknown, kStart + 6s);
  EXPECT_TRUE(breaker.admit(kStart + 6s)) << "one that shows nothing makes room for another";
}

TEST(CircuitBreaker, slow_probes_lose_their_places_but_still_count) {
  CircuitBreaker breaker(kPolicy);
  call(breaker, 4, Outcome::kFailed);
  const auto abandoned = breaker.admit(kStart + 5s);
  const auto slow = breaker.admit(kStart + 5s);
  EXPECT_FALSE(breaker.admit(kStart + 9s));
  call(breaker, Outcome::kSucceeded, kStart + 10s);
  breaker.ended(abandoned.value(), Outcome::kUnknown, kStart + 10s);
  EXPECT_TRUE(breaker.admit(kStart + 10s));
  EXPECT_FALSE(breaker.admit(kStart + 10s)) << "a place that was lost is not freed twice";
  breaker.ended(slow.value(), Outcome::kSucceeded, kStart + 11s);
  EXPECT_EQ(breaker.state(), State::kClosed);
}

TEST(CircuitBreaker, ignores_calls_started_before_state_change) {
  CircuitBreaker breaker(kPolicy);
  const auto slow = breaker.admit(kStart);
  ASSERT_TRUE(slow);
  call(breaker, 4, Outcome::kFailed);
  ASSERT_TRUE(breaker.admit(kStart + 5s));
  breaker.ended(*slow, Outcome::kFailed, kStart + 5s);
  EXPECT_EQ(breaker.state(), State::kHalfOpen);
}

const CircuitBreakerPolicy kOpensAtOnce{.min_calls = 1, .open_time = 1h};

Result<int> call_with(CircuitBreaker& breaker, std::function<Task<int>()> target) {
  return Runtime({.workers = 1}).run([&] { return breaker(target); });
}

TEST(CircuitBreaker, counts_target_errors_and_propagates_all_errors) {
  CircuitBreaker breaker(kOpensAtOnce);
  EXPECT_EQ(call_with(breaker, []() -> Task<int> { co_return 7; }), 7);
  const auto not_found = [](const char* what) -> Task<int> { co_return Error::not_found("{}", what); };
  EXPECT_EQ(call_with(breaker, [&] { return not_found("x"); }).error(), Error::not_found("x"));
  EXPECT_EQ(breaker.state(), State::kClosed);

  CircuitBreaker other(kOpensAtOnce);
  const auto down = []() -> Task<int> { co_return Error::unavailable("down"); };
  EXPECT_EQ(call_with(other, down).error(), Error::unavailable("down"));
  EXPECT_EQ(other.state(), State::kOpen);
  EXPECT_NE(call_with(other, down).error(), Error::unavailable("down")) << "the target was not called";
}

TEST(CircuitBreaker, counts_timeout_as_failure_and_ignores_cancellation) {
  const auto hang = []() -> Task<> { co_await sleep(24h); };
  CircuitBreaker breaker(kOpensAtOnce);
  Runtime runtime({.workers = 1});
  (void)runtime.run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return breaker(hang); });
      co_await yield();
      scope.cancel();
    });
  });
  EXPECT_EQ(breaker.state(), State::kClosed);
  const Result<> late = runtime.run([&] { return with_timeout(1ms, breaker(hang)); });
  EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(breaker.state(), State::kOpen);
}

}  // namespace
}  // namespace skerry
