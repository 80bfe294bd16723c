// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/rate_limit.h"

#include "skerry/base/check.h"
#include "skerry/resilience/retry_after.h"

namespace skerry {

using std::chrono::nanoseconds;

RateLimit::RateLimit(RateLimitPolicy policy)
    : bucket_(policy.burst, policy.calls, policy.per), max_wait_(policy.max_wait) {
  SKERRY_CHECK(policy.calls > 0 && policy.burst > 0 && (policy.per / policy.calls).count() > 0,
               "invalid RateLimitPolicy: calls and burst must be at least 1, and per at least 1 ns for each call");
}

Result<nanoseconds> RateLimit::take(TimePoint now) {
  TimePoint full_at = full_at_.load(std::memory_order_relaxed);
  for (;;) {
    const auto [wait, next] = bucket_.reserve(full_at, now);
    if (wait > max_wait_) {
      return fail(retry_after(wait - max_wait_,
                              Error::resource_exhausted("rate limit exceeded: one call is allowed every {} us",
                                                        bucket_.interval().count() / 1000)));
    }
    if (full_at_.compare_exchange_weak(full_at, next, std::memory_order_relaxed)) return wait;
  }
}

}  // namespace skerry
