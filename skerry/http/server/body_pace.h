// SPDX-License-Identifier: Apache-2.0
//
// BodyPace measures how fast a request body arrives while its handler waits. Without it, a client could hold a
// connection forever by sending an occasional byte.
#pragma once

#include <chrono>
#include <cstdint>

#include "skerry/http/server.h"

namespace skerry::http::internal {

class BodyPace {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  void begin_wait(TimePoint now) { since_ = now; }
  bool is_waiting() const { return since_ != TimePoint(); }
  /// How long the client has been silent during the current wait.
  std::chrono::nanoseconds silence(TimePoint now) const { return now - since_; }
  void end_wait(TimePoint now) {
    if (is_waiting()) waited_ += silence(now);
    since_ = {};
  }
  /// Whether the client is sending fast enough, given `received` body bytes so far.
  bool keeps_up(std::uint64_t received, const ServerOptions& options) const {
    if (waited_ <= options.body_timeout) return true;
    const double seconds = std::chrono::duration<double>(waited_).count();
    return static_cast<double>(received) >= seconds * static_cast<double>(options.min_body_bytes_per_second);
  }

 private:
  /// Unset when no read is waiting.
  TimePoint since_{};
  /// The total duration of completed waits.
  std::chrono::nanoseconds waited_{0};
};

}  // namespace skerry::http::internal
