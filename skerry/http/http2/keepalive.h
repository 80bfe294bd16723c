// SPDX-License-Identifier: Apache-2.0
//
// Keepalive detects a dead HTTP/2 peer: it decides when to send a PING and when the reply has timed out. No I/O.
#pragma once

#include <chrono>
#include <cstdint>

namespace skerry::http::internal {

class Keepalive {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr TimePoint kNever = TimePoint::max();

  /// `interval` is the silence before a PING (0 disables it); `timeout` is the wait for any input after the PING.
  Keepalive(std::chrono::milliseconds interval, std::chrono::milliseconds timeout, TimePoint now)
      : interval_(interval), timeout_(timeout), last_received_(now) {}

  void received(TimePoint now) {
    last_received_ = now;
    asked_ = kNever;
  }

  enum class Step : std::uint8_t { kWait, kPing, kGone };
  /// What to do now. After kPing the PING counts as sent.
  Step step(TimePoint now) {
    if (now < next()) return Step::kWait;
    if (asked_ != kNever) return Step::kGone;
    asked_ = now;
    return Step::kPing;
  }
  /// When `step` has something to do, if nothing is received until then.
  TimePoint next() const {
    if (interval_.count() == 0) return kNever;
    return asked_ != kNever ? asked_ + timeout_ : last_received_ + interval_;
  }

 private:
  const std::chrono::milliseconds interval_;
  const std::chrono::milliseconds timeout_;
  TimePoint last_received_;
  TimePoint asked_ = kNever;
};

}  // namespace skerry::http::internal
