// SPDX-License-Identifier: Apache-2.0
//
// Retries a failed call with exponential backoff. By default, only errors that is_retryable() accepts are retried. See
// retry_state.h for RetryPolicy.
//
//   User user = co_await retry({.attempts = 4, .per_try = 200ms}, [&] { return users.GetUser(request); });
#pragma once

#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/resilience/retry_state.h"

namespace skerry {

namespace internal {

template <class T>
Task<T> within(std::optional<std::chrono::nanoseconds> limit, Task<T> task) {
  return limit ? with_timeout(*limit, std::move(task)) : std::move(task);
}

template <class F, class T>
Task<T> retry_until_final(const RetryPolicy* policy, F* f) {
  RetryState state(*policy);
  for (;;) {
    Result<T> result = co_await within(policy->per_try, (*f)()).result();
    if (result) {
      state.succeeded();
      co_return co_await std::move(result);
    }
    const auto delay = state.next_delay(result.error(), time_left());
    if (!delay) co_await std::move(result).error();
    co_await sleep(*delay);
  }
}

}  // namespace internal

/// Runs the Task that f() returns until it succeeds or the policy gives up. Returns the value or the last error.
/// Attempts run one at a time on the caller's worker, and cancelling the caller ends the current attempt or delay.
///
/// If `policy.total` or the caller's deadline expires during an attempt, the attempt is cancelled and the error is
/// DEADLINE_EXCEEDED. A delay that would outlast that deadline is not started. An attempt that exceeds `policy.per_try`
/// fails with DEADLINE_EXCEEDED, which is retried only if `policy.retryable` accepts it.
template <class F>
auto retry(RetryPolicy policy, F f) -> std::invoke_result_t<F&> {
  using T = typename std::invoke_result_t<F&>::value_type;
  co_return co_await internal::within(policy.total, internal::retry_until_final<F, T>(&policy, &f));
}

/// Returns a retry policy for call_through() (skerry/resilience/call_through.h).
inline auto retry(RetryPolicy policy) {
  return [policy = std::move(policy)](auto f) { return retry(policy, std::move(f)); };
}

}  // namespace skerry
