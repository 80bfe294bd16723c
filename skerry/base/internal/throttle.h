// SPDX-License-Identifier: Apache-2.0
//
// Throttle lets something happen at most once in an interval, such as a warning that every request could repeat.
//
//   if (warnings_.allows()) log::warning("the limit is reached");
#pragma once

#include <atomic>
#include <chrono>

#include "skerry/base/clock.h"

namespace skerry::internal {

/// Thread-safe.
class Throttle {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit Throttle(std::chrono::nanoseconds interval) : interval_(interval) {}

  /// True for the first call, and then for the first one after each interval.
  bool allows(TimePoint now = steady_now()) {
    TimePoint due = due_.load(std::memory_order_relaxed);
    return now >= due && due_.compare_exchange_strong(due, now + interval_, std::memory_order_relaxed);
  }

 private:
  const std::chrono::nanoseconds interval_;
  std::atomic<TimePoint> due_{TimePoint::min()};
};

}  // namespace skerry::internal
