// SPDX-License-Identifier: Apache-2.0
//
// RateLimit is a token bucket that limits the number of calls per unit of time. Calls are evenly spaced, except that a
// burst is allowed after an idle period.
//
//   RateLimit limit({.calls = 100, .per = 1s, .burst = 10});
//   co_await limit([&] { return mails.Send(mail); });
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <type_traits>

#include "skerry/async/sleep.h"
#include "skerry/async/task.h"
#include "skerry/base/clock.h"
#include "skerry/resilience/internal/token_bucket.h"

namespace skerry {

struct RateLimitPolicy {
  /// The rate is `calls` (at least 1) in every period `per` (positive).
  std::uint32_t calls = 1;
  std::chrono::nanoseconds per = std::chrono::seconds(1);
  /// How many calls may arrive at once after an idle period. At least 1.
  std::uint32_t burst = 1;
  /// How long a call over the limit may wait for its turn. Zero rejects it immediately.
  std::chrono::nanoseconds max_wait{0};
};

/// Thread-safe. Must outlive the calls that share it.
class RateLimit {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit RateLimit(RateLimitPolicy policy);

  /// Reserves a token for a call that arrives at `now` and returns how long the call must wait. If the wait would
  /// exceed `max_wait`, reserves nothing and fails with RESOURCE_EXHAUSTED and a retry-after hint.
  Result<std::chrono::nanoseconds> take(TimePoint now);

  /// Waits for a token, then runs the Task that f() returns. Fails like take(). A call that is cancelled while waiting
  /// still uses up its token.
  template <class F>
  auto operator()(F f) -> std::invoke_result_t<F&> {
    const std::chrono::nanoseconds wait = co_await take(steady_now());
    if (wait.count() > 0) co_await sleep(wait);
    co_return co_await f();
  }

 private:
  const internal::TokenBucket bucket_;
  const std::chrono::nanoseconds max_wait_;
  std::atomic<TimePoint> full_at_{internal::TokenBucket::kFull};
};

}  // namespace skerry
