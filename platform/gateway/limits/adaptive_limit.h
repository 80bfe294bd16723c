// SPDX-License-Identifier: Apache-2.0
//
// AdaptiveLimit finds the number of concurrent requests at which an upstream responds within a target latency. By
// Little's law, that number is the throughput times the target. So when most requests of a window were too slow, the
// limit drops to that product, and otherwise it grows. Nothing has to measure the latency of an idle upstream, which
// would mean starving it from time to time. Pure: time is passed in. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>

namespace skerry::platform::gateway {

struct AdaptiveLimitPolicy {
  std::chrono::milliseconds target_latency{1};
  std::uint32_t min_concurrency = 4;
  std::uint32_t max_concurrency = 1000;

  bool operator==(const AdaptiveLimitPolicy&) const = default;
};

class AdaptiveLimit {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit AdaptiveLimit(AdaptiveLimitPolicy policy) : policy_(policy), limit_(policy.max_concurrency) {}

  /// Call ended() for every request that was admitted.
  bool admit(TimePoint now);
  void ended(TimePoint began, TimePoint now);
  std::uint32_t limit() const { return limit_; }

 private:
  struct Window {
    /// The time with a request in flight. Idle time says nothing about throughput.
    std::chrono::nanoseconds busy{0};
    std::uint32_t ended = 0;
    std::uint32_t slow = 0;
    bool rejected = false;
  };

  void advance(TimePoint now);
  void adjust();

  const AdaptiveLimitPolicy policy_;
  std::uint32_t limit_;
  std::uint32_t in_flight_ = 0;
  TimePoint last_event_;
  Window window_;
};

}  // namespace skerry::platform::gateway
