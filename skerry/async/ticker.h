// SPDX-License-Identifier: Apache-2.0
//
// Ticker paces work that repeats at a fixed interval. It needs no background task.
//
//   Ticker ticker(100ms);
//   for (;;) {
//     co_await ticker.tick();
//     poll();
//   }
//   co_await select(jobs.on_receive(job), ticker.on_tick());
//
// Up to `burst` ticks are buffered while no task is waiting; further ones are dropped. With a burst of 1, as in Go, a
// late caller continues immediately and then returns to the schedule. A larger burst makes a rate limiter:
// Ticker(100ms, 5) allows ten ticks per second, and up to five at once after a pause. To limit calls from many tasks,
// use RateLimit (skerry/resilience).
#pragma once

#include <chrono>
#include <cstdint>

#include "skerry/async/select.h"
#include "skerry/async/task.h"

namespace skerry {

namespace internal {

/// Computes the tick schedule. Reads no clock: the caller passes the time.
class TickTimes {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  TickTimes(TimePoint first, std::chrono::nanoseconds period, std::int64_t burst)
      : next_(first), period_(period), burst_(burst) {}
  /// The time of the next tick, which may be in the past.
  TimePoint next() const { return next_; }
  /// Consumes the next tick, which must be due at `now`.
  void take(TimePoint now);

 private:
  TimePoint next_;
  std::chrono::nanoseconds period_;
  std::int64_t burst_;
};

class TickCase final : public TimerCase {
 public:
  explicit TickCase(TickTimes& times) : TimerCase(times.next()), times_(times) {}
  TickCase(TickCase&& other) noexcept : TimerCase(other.until()), times_(other.times_) {}
  void finish() override;

 private:
  TickTimes& times_;
};

}  // namespace internal

/// Produces one tick per period. Use it from one task at a time.
class Ticker {
 public:
  /// Panics when the period is not positive or the burst is less than 1.
  explicit Ticker(std::chrono::nanoseconds period, std::int64_t burst = 1);

  /// Consumes a buffered tick, or waits for the next one. Cancellation ends the wait.
  Task<> tick();
  /// tick() as a select case. The ticker must outlive the case.
  internal::TickCase on_tick() { return internal::TickCase(times_); }
  /// Restarts the schedule from now with the given period and drops buffered ticks.
  void reset(std::chrono::nanoseconds period);

 private:
  std::int64_t burst_;
  internal::TickTimes times_;
};

}  // namespace skerry
