// SPDX-License-Identifier: Apache-2.0
//
// AdaptiveLimit finds the number of concurrent requests at which an upstream responds within a target latency. By
// Little's law, that number is the throughput times the target. So when most requests of a window were too slow, the
// limit drops to that product, and otherwise it grows. Nothing has to measure the latency of an idle upstream, which
// would mean starving it from time to time.
//
// One client with slow requests can lower the limit and then fill it. So while a client holds most of the places, the
// others may still use half of the limit. Pure: time is passed in. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <unordered_map>

namespace skerry::internal {

struct AdaptiveLimitPolicy {
  std::chrono::milliseconds target_latency{1};
  std::uint32_t min_concurrency = 4;
  std::uint32_t max_concurrency = 1000;
  /// How far the limit may stay above what was in use. Without it, a calm time takes the limit to `max_concurrency`.
  std::optional<std::uint32_t> max_burst = std::nullopt;

  bool operator==(const AdaptiveLimitPolicy&) const = default;
};

class AdaptiveLimit {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit AdaptiveLimit(AdaptiveLimitPolicy policy);

  /// Call ended() for every request that was admitted. `client` is a hash of who sent it.
  bool admit(TimePoint now, std::uint64_t client = 0);
  /// The two halves of admit(), for a request that takes its place some time after the decision.
  bool has_room(std::uint64_t client = 0);
  void enter(TimePoint now, std::uint64_t client = 0);
  void ended(TimePoint began, TimePoint now, std::uint64_t client = 0);
  std::uint32_t limit() const { return limit_; }
  /// Forgets what has been learned, so that the limit is the initial one.
  void restart();

 private:
  struct Window {
    /// The time with a request in flight. Idle time says nothing about throughput.
    std::chrono::nanoseconds busy{0};
    std::uint32_t ended = 0;
    std::uint32_t slow = 0;
    std::uint32_t most_in_flight = 0;
    bool rejected = false;
  };

  std::uint32_t held_by(std::uint64_t client) const;
  bool is_crowded_out(std::uint64_t client) const;
  void advance(TimePoint now);
  void adjust();

  const AdaptiveLimitPolicy policy_;
  std::uint32_t limit_;
  std::uint32_t in_flight_ = 0;
  /// Only clients with requests in flight.
  std::unordered_map<std::uint64_t, std::uint32_t> held_;
  /// The client that held the most places when it last asked for one.
  std::uint64_t heaviest_ = 0;
  TimePoint last_event_;
  Window window_;
};

}  // namespace skerry::internal
