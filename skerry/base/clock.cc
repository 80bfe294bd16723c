// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/clock.h"

#include <atomic>
#include <utility>

#include "skerry/base/internal/clock_shift.h"

namespace skerry {
namespace {

constinit thread_local const internal::SimulatedClock* thread_clock = nullptr;
constinit std::atomic<std::chrono::milliseconds::rep> shift_ms{0};
constinit std::atomic<int> movable_clocks{0};

}  // namespace

std::chrono::steady_clock::time_point steady_now() {
  if (thread_clock != nullptr) [[unlikely]]
    return thread_clock->steady;
  return std::chrono::steady_clock::now();
}

std::chrono::system_clock::time_point system_now() {
  if (thread_clock != nullptr) [[unlikely]]
    return thread_clock->system;
  return std::chrono::system_clock::now() + internal::clock_shift();
}

namespace internal {

const SimulatedClock* set_thread_clock(const SimulatedClock* clock) { return std::exchange(thread_clock, clock); }

std::chrono::milliseconds clock_shift() { return std::chrono::milliseconds(shift_ms.load(std::memory_order_relaxed)); }

MovableClock::MovableClock() { ++movable_clocks; }
MovableClock::~MovableClock() {
  if (--movable_clocks == 0) shift_ms = 0;
}
void MovableClock::move(std::chrono::milliseconds by) { shift_ms += by.count(); }

std::chrono::milliseconds clock_check_interval(std::chrono::milliseconds usual) {
  return movable_clocks > 0 ? std::chrono::milliseconds(20) : usual;
}

}  // namespace internal
}  // namespace skerry
