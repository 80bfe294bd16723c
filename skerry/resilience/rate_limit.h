// SPDX-License-Identifier: Apache-2.0
//
// RateLimit: so many calls in a time and no more, evenly spread but for a burst after a pause. It is the generic cell
// rate algorithm: one number, the time at which the next call would come if all had kept their distance.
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
  /// At least 1 call, in a time above 0.
  std::uint32_t calls = 1;
  std::chrono::nanoseconds per = std::chrono::seconds(1);
  /// Calls that may come at once after a pause. At least 1.
  std::uint32_t burst = 1;
  /// A call that comes early waits for its turn, but no longer than this; 0 refuses it at once.
  std::chrono::nanoseconds max_wait{0};
};

/// Shared by the calls, on any worker. Must outlive them.
class RateLimit {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit RateLimit(RateLimitPolicy policy);

  /// Takes a turn for a call that comes at `now`, and says how long it has to wait for it. RESOURCE_EXHAUSTED, with the
  /// time after which to come again, when that is longer than the policy allows; no turn is taken then. Any thread.
  Result<std::chrono::nanoseconds> take(TimePoint now);

  /// Calls f(), which returns a Task, when it is its turn. One that is cancelled while it waits has used its turn up.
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
