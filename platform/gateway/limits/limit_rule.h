// SPDX-License-Identifier: Apache-2.0
//
// The arithmetic of the three kinds of limit. Pure: a client's state and the time are passed in. The state is one word
// that starts at 0 and grows with use:
//
//   rate         the time at which the client's token bucket is full again
//   quota        the end of the period in seconds, in the upper half; the requests so far, in the lower half
//   concurrency  the requests in flight
#pragma once

#include <chrono>
#include <cstdint>

namespace skerry::platform::gateway {

enum class LimitKind : std::uint8_t { kRate, kQuota, kConcurrency };

struct LimitDecision {
  bool allowed = true;
  std::uint32_t remaining = 0;
  /// If allowed, the time until the whole allowance is back. Otherwise, until the next request would be allowed. Zero
  /// for concurrency.
  std::chrono::nanoseconds reset{0};
};

struct LimitRule {
  LimitKind kind = LimitKind::kRate;
  std::uint32_t requests = 1;
  std::chrono::milliseconds per{1000};
  /// Only for a rate.
  std::uint32_t burst = 1;

  /// Counts a request if it is allowed. `now` is Unix time for a quota, and monotonic time for a rate.
  LimitDecision charge(std::uint64_t& state, std::chrono::nanoseconds now) const;
  /// Undoes a charge: another limit rejected the request or, for concurrency, the request has ended.
  void refund(std::uint64_t& state) const;
};

}  // namespace skerry::platform::gateway
