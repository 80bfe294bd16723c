// SPDX-License-Identifier: Apache-2.0
//
// The wall clock can be wrong for a while, as after booting with a flat battery. These classes compare it with the
// monotonic clock, so that such a jump neither deletes stored data nor changes alerts.
#pragma once

#include <chrono>
#include <mutex>

#include "skerry/base/clock.h"

namespace skerry::internal {

/// A smaller step of the wall clock is not a jump.
inline constexpr std::chrono::minutes kMinClockJump{1};
/// How long the wall clock must stay ahead before the retention follows it.
inline constexpr std::chrono::hours kClockProbation{1};

/// Not thread-safe.
class ClockJumps {
 public:
  /// Returns how far the wall clock has jumped since the last call, negative if backwards, or zero.
  std::chrono::nanoseconds poll();

 private:
  std::chrono::system_clock::time_point system_ = system_now();
  std::chrono::steady_clock::time_point steady_ = steady_now();
};

/// The time by which stored data expires. It is the wall clock, except that it follows a jump ahead only after
/// kClockProbation. Thread-safe.
class RetentionClock {
 public:
  using Time = std::chrono::system_clock::time_point;

  /// For a store that has just been opened. If even its newest data is past the retention, the clock is as likely to be
  /// wrong as the data is to be old, so the time since then counts as a jump.
  void resume(Time newest, std::chrono::milliseconds retention);
  Time read();

 private:
  std::mutex mutex_;
  ClockJumps jumps_;
  /// How far the wall clock is ahead of the trusted time, and when it last jumped ahead.
  std::chrono::nanoseconds lead_{0};
  std::chrono::steady_clock::time_point jumped_at_;
};

}  // namespace skerry::internal
