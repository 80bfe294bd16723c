// SPDX-License-Identifier: Apache-2.0
//
// The token bucket behind RateLimit and the HTTP/2 limits: it allows a burst, then a steady rate. It uses the generic
// cell rate algorithm, whose only state is the time at which the bucket will be full again. Pure: time is passed in.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace skerry::internal {

class TokenBucket {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::nanoseconds;

  /// The state of a bucket that has never been used.
  static constexpr TimePoint kFull = TimePoint::min();

  struct Reservation {
    /// How long until the token is available.
    Duration wait;
    /// The state after taking it.
    TimePoint full_at;
  };

  /// Starts with `burst` tokens and regains `refill` tokens every `per`. Both counts may be zero.
  TokenBucket(std::uint32_t burst, std::uint32_t refill, Duration per = std::chrono::seconds(1))
      : interval_(refill == 0 ? Duration(1) : std::max(per / refill, Duration(1))),
        tolerance_(interval_ * (std::int64_t{burst} - 1)),
        refills_(refill != 0) {}

  /// Takes one token, or returns false if there is none. `now` must not go backwards. Not thread-safe.
  bool take(TimePoint now) {
    const Reservation next = reserve(full_at_, now);
    if (next.wait > Duration::zero()) return false;
    full_at_ = next.full_at;
    return true;
  }

  /// Computes the effect of taking a token in the state `full_at`, for callers that keep the state in an atomic.
  Reservation reserve(TimePoint full_at, TimePoint now) const {
    // Stopping the clock stops the refill.
    if (!refills_) now = TimePoint();
    const TimePoint arrival = std::max(full_at, now);
    return {.wait = std::max(arrival - now - tolerance_, Duration::zero()), .full_at = arrival + interval_};
  }

  /// The time it takes to regain one token.
  Duration interval() const { return interval_; }

 private:
  Duration interval_;
  Duration tolerance_;
  bool refills_;
  TimePoint full_at_ = kFull;
};

}  // namespace skerry::internal
