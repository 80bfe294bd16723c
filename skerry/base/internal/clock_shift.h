// SPDX-License-Identifier: Apache-2.0
//
// How far a test has moved the clock of this process (testing::TestService). system_now() includes the shift.
// steady_now() does not, so that moving the clock cuts off no call and no connection.
#pragma once

#include <chrono>

#include "skerry/base/clock.h"

namespace skerry::internal {

/// Zero outside of tests.
std::chrono::milliseconds clock_shift();

/// The right to move the clock. The shift returns to zero when the last one is destroyed.
class MovableClock {
 public:
  MovableClock();
  ~MovableClock();
  MovableClock(const MovableClock&) = delete;
  MovableClock& operator=(const MovableClock&) = delete;

  void move(std::chrono::milliseconds by);
};

/// How long a task that waits for a time of day may sleep before it looks again: `usual`, unless the clock is movable.
std::chrono::milliseconds clock_check_interval(std::chrono::milliseconds usual);

/// Monotonic time plus the shift, for the lifetime of data. Not for timers or deadlines.
inline std::chrono::steady_clock::time_point expiry_now() { return steady_now() + clock_shift(); }

}  // namespace skerry::internal
