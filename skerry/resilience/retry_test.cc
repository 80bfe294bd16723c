// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/retry.h"

#include <gtest/gtest.h>

#include "skerry/async/leak_check.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

// Fails `failures` times, then returns the call number.
Task<int> fail_times(int* calls, int failures) {
  if (++*calls <= failures) co_await Error::unavailable("call {}", *calls);
  co_return *calls;
}

Task<int> never_end(int* calls) {
  ++*calls;
  co_await sleep(24h);
  co_return *calls;
}

const RetryPolicy kWithoutPause{.backoff = {.first = 1ns}};

TEST(Retry, returns_first_successful_result) {
  int calls = 0;
  Result<int> result = run_without_leaks([&] { return retry(kWithoutPause, [&] { return fail_times(&calls, 2); }); });
  EXPECT_EQ(result, 3);
}

TEST(Retry, returns_last_error_after_max_attempts) {
  int calls = 0;
  Result<int> result = run_without_leaks([&] { return retry(kWithoutPause, [&] { return fail_times(&calls, 9); }); });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error(), Error::unavailable("call 3"));
  EXPECT_EQ(calls, 3);
}

TEST(Retry, cancels_timed_out_attempt_and_retries_if_predicate_allows) {
  int calls = 0;
  RetryPolicy policy = kWithoutPause;
  policy.per_try = 1ms;
  policy.retryable = [](const Error& error) { return error.code() == Code::kDeadlineExceeded; };
  Result<int> result = run_without_leaks([&] { return retry(policy, [&] { return never_end(&calls); }); });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(calls, 3);
}

TEST(Retry, total_deadline_cancels_in_flight_attempt) {
  int calls = 0;
  RetryPolicy policy = kWithoutPause;
  policy.total = 1ms;
  policy.retryable = [](const Error&) { return true; };
  Result<int> result = run_without_leaks([&] { return retry(policy, [&] { return never_end(&calls); }); });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(calls, 1);
}

TEST(Retry, does_not_back_off_past_caller_deadline) {
  int calls = 0;
  const RetryPolicy patient{.backoff = {.first = 2h, .max = 2h}};
  Result<int> result =
      run_without_leaks([&] { return with_timeout(1h, retry(patient, [&] { return fail_times(&calls, 9); })); });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error(), Error::unavailable("call 1"));
}

}  // namespace
}  // namespace skerry
