// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/retry_state.h"

#include <gtest/gtest.h>

#include "skerry/resilience/retry_after.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

const Error kDown = Error::unavailable("down");
constexpr std::nullopt_t kNoDeadline = std::nullopt;

TEST(RetryState, delays_follow_the_backoff_policy) {
  const RetryPolicy policy{.attempts = 6, .backoff = {.first = 100ms, .max = 500ms}};
  RetryState state(policy);
  for (auto delay : {100ms, 200ms, 400ms, 500ms, 500ms}) EXPECT_EQ(state.next_delay(kDown, kNoDeadline, 0), delay);
}

TEST(RetryState, stops_after_max_attempts) {
  const RetryPolicy policy{.attempts = 2};
  RetryState state(policy);
  EXPECT_TRUE(state.next_delay(kDown, kNoDeadline));
  EXPECT_FALSE(state.next_delay(kDown, kNoDeadline));
  EXPECT_EQ(state.tries(), 2);
}

TEST(RetryState, does_not_retry_error_rejected_by_predicate) {
  RetryPolicy policy;
  EXPECT_FALSE(RetryState(policy).next_delay(Error::not_found("x"), kNoDeadline));
  policy.retryable = [](const Error& error) { return error.code() == Code::kNotFound; };
  EXPECT_TRUE(RetryState(policy).next_delay(Error::not_found("x"), kNoDeadline));
  EXPECT_FALSE(RetryState(policy).next_delay(kDown, kNoDeadline));
}

TEST(RetryState, gives_up_when_the_delay_would_reach_the_deadline) {
  const RetryPolicy policy{.backoff = {.first = 100ms}};
  EXPECT_TRUE(RetryState(policy).next_delay(kDown, 101ms, 0));
  EXPECT_FALSE(RetryState(policy).next_delay(kDown, 100ms, 0));
  EXPECT_FALSE(RetryState(policy).next_delay(kDown, -1ms, 0));
}

TEST(RetryState, honours_the_retry_after_hint) {
  const RetryPolicy policy{.backoff = {.first = 100ms, .max = 2s}};
  const Error busy = Error::resource_exhausted("busy");
  EXPECT_FALSE(RetryState(policy).next_delay(busy, kNoDeadline)) << "nothing says that it would help";
  EXPECT_EQ(RetryState(policy).next_delay(retry_after(1500ms, busy), kNoDeadline, 0), 1600ms)
      << "the backoff comes on top";
}

TEST(RetryState, gives_up_when_retry_after_exceeds_the_maximum_delay) {
  const RetryPolicy policy{.backoff = {.max = 2s}};
  EXPECT_TRUE(RetryState(policy).next_delay(retry_after(2s, kDown), kNoDeadline));
  EXPECT_FALSE(RetryState(policy).next_delay(retry_after(2001ms, kDown), kNoDeadline));
}

TEST(RetryBudget, stops_all_retries_at_half_capacity) {
  RetryBudget budget(4, 0.5);
  const RetryPolicy policy{.attempts = 9, .budget = &budget};
  RetryState one(policy);
  RetryState other(policy);
  EXPECT_TRUE(one.next_delay(kDown, kNoDeadline));
  EXPECT_FALSE(other.next_delay(kDown, kNoDeadline)) << "two of four are left";
  EXPECT_FALSE(one.next_delay(kDown, kNoDeadline));
}

TEST(RetryBudget, successes_refill_it_up_to_its_capacity) {
  RetryBudget budget(4, 0.5);
  for (int i = 0; i < 9; ++i) budget.failed();
  for (int i = 0; i < 6; ++i) budget.succeeded();
  EXPECT_FALSE(budget.failed()) << "three came back, and one went";
  for (int i = 0; i < 100; ++i) budget.succeeded();
  EXPECT_TRUE(budget.failed());
  EXPECT_FALSE(budget.failed());
}

TEST(RetryBudget, allows_hedging_while_more_than_half_of_the_tokens_remain) {
  RetryBudget budget(4);
  EXPECT_TRUE(budget.take());
  EXPECT_TRUE(budget.take());
  for (int i = 0; i < 9; ++i) EXPECT_FALSE(budget.take()) << "a refusal takes nothing";
  for (int i = 0; i < 11; ++i) budget.succeeded();
  EXPECT_TRUE(budget.take());
}

TEST(RetryBudget, is_not_charged_for_non_retryable_error) {
  RetryBudget budget(4);
  const RetryPolicy policy{.budget = &budget};
  for (int i = 0; i < 9; ++i) EXPECT_FALSE(RetryState(policy).next_delay(Error::not_found("x"), kNoDeadline));
  EXPECT_TRUE(RetryState(policy).next_delay(kDown, kNoDeadline));
}

struct AttemptsOption {
  int max_attempts = 0;
  static AttemptsOption from_policy(int attempts, const BackoffPolicy&) { return {.max_attempts = attempts}; }
};

int attempts_of(AttemptsOption option) { return option.max_attempts; }

TEST(RetryPolicy, converts_to_the_retry_option_of_another_module) {
  EXPECT_EQ(attempts_of(RetryPolicy{.attempts = 7}), 7);
}

TEST(RetryPolicyDeathTest, conversion_rejects_settings_that_it_would_drop) {
  RetryBudget budget;
  for (const RetryPolicy& policy :
       {RetryPolicy{.per_try = 1s}, RetryPolicy{.total = 1s}, RetryPolicy{.budget = &budget},
        RetryPolicy{.retryable = [](const Error&) { return true; }}}) {
    EXPECT_DEATH(attempts_of(policy), "only attempts and backoff");
  }
}

}  // namespace
}  // namespace skerry
