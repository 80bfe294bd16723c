// SPDX-License-Identifier: Apache-2.0
//
// The current time. Use these functions instead of the standard clocks, so that a simulation (skerry/sim) can
// substitute virtual time:
//
//   const auto deadline = steady_now() + 200ms;
#pragma once

#include <chrono>

namespace skerry {

/// Monotonic time, for durations, deadlines and timers.
std::chrono::steady_clock::time_point steady_now();

/// Wall-clock time, for timestamps. May jump forwards or backwards.
std::chrono::system_clock::time_point system_now();

namespace internal {

/// The virtual time of a simulation.
struct SimulatedClock {
  std::chrono::steady_clock::time_point steady;
  std::chrono::system_clock::time_point system;
};

/// Makes this thread read `clock`, which must stay alive, or the system clocks if null. Returns the previous clock.
const SimulatedClock* set_thread_clock(const SimulatedClock* clock);

}  // namespace internal
}  // namespace skerry
