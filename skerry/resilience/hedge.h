// SPDX-License-Identifier: Apache-2.0
//
// Request hedging: starts a second attempt when the first is slow, which cuts tail latency at the cost of a few extra
// calls. Use it only for idempotent calls, because both attempts may be executed.
//
//   Page page = co_await hedge({.delay = 50ms, .budget = &budget}, [&] { return pages.Get(request); });
#pragma once

#include <chrono>
#include <functional>
#include <type_traits>
#include <utility>

#include "skerry/async/channel.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/resilience/retry_state.h"

namespace skerry {

struct HedgePolicy {
  /// How long to wait before starting the second attempt. The 95th percentile of the latency is a good value.
  std::chrono::nanoseconds delay;
  /// Selects the errors after which hedge() waits for the other attempt, if that is running.
  std::function<bool(const Error&)> retryable = is_retryable;
  /// If set, the second attempt needs a token from this budget. Not owned; must outlive the calls.
  RetryBudget* budget = nullptr;
};

namespace internal {

template <class F>
struct Hedge {
  using T = typename std::invoke_result_t<F&>::value_type;

  // Waits until the other attempt wins the race.
  static Task<> leave_to_other() { co_await Channel<bool>().receive(); }

  Task<T> run() {
    ++running;
    Result<T> result = co_await f().result();
    --running;
    if (!result && running > 0 && policy.retryable(result.error())) co_await leave_to_other();
    co_return co_await std::move(result);
  }
  Task<T> run_late() {
    co_await sleep(policy.delay);
    if (policy.budget != nullptr && !policy.budget->take()) co_await leave_to_other();
    co_return co_await run();
  }

  const HedgePolicy policy;
  F f;
  int running = 0;
};

}  // namespace internal

/// Runs the Task that f() returns, and calls f() again if that task is still running after `delay`. Returns the first
/// success or non-retryable error, after cancelling and awaiting the other attempt.
template <class F>
auto hedge(HedgePolicy policy, F f) -> std::invoke_result_t<F&> {
  internal::Hedge<F> tries{.policy = std::move(policy), .f = std::move(f)};
  co_return co_await race(tries.run(), tries.run_late());
}

/// Returns a hedging policy for call_through() (skerry/resilience/call_through.h).
inline auto hedge(HedgePolicy policy) {
  return [policy = std::move(policy)](auto f) { return hedge(policy, std::move(f)); };
}

}  // namespace skerry
