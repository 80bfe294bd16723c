// SPDX-License-Identifier: Apache-2.0
//
// Decides when a worker asks for the topology again. Reads no clock.
#pragma once

#include <chrono>
#include <optional>

namespace skerry::redis::internal {

/// A client in use asks the sentinels this often. After a planned failover, the old primary accepts writes for a while.
inline constexpr std::chrono::milliseconds kSentinelPollInterval{250};
/// A call waits for the sentinels if the client has not asked them for this long.
inline constexpr std::chrono::milliseconds kMaxSentinelViewAge{500};
/// How often the topology is loaded while a command blocks.
inline constexpr std::chrono::seconds kBlockedPollInterval{1};

class RefreshSchedule {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  void begin_round(TimePoint now) { asking_since_ = now; }
  /// A round is complete when a server has answered or all have failed.
  void complete_round(TimePoint now) { refreshed_at_ = now; }
  /// Call it after every round, including a cancelled one.
  void leave_round() { asking_since_.reset(); }

  bool should_poll_sentinels(TimePoint now) const { return now - refreshed_at_ > kSentinelPollInterval; }
  /// The view does not age during a round, so that a slow sentinel does not stall a client that is in constant use.
  bool should_wait_for_sentinels(TimePoint now) const {
    return asking_since_.value_or(now) - refreshed_at_ > kMaxSentinelViewAge;
  }
  bool should_poll_while_blocked(TimePoint now) const { return now - refreshed_at_ >= kBlockedPollInterval; }

 private:
  TimePoint refreshed_at_;
  std::optional<TimePoint> asking_since_;
};

}  // namespace skerry::redis::internal
