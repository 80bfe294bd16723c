// SPDX-License-Identifier: Apache-2.0
//
// ShedQueue tells whether a queue, such as that for a worker or for a database connection, is longer than what gets
// through within a target time. It is an AdaptiveLimit on the waiting requests alone, so that the time which a request
// takes for its own work, or for a long poll, never counts as overload. Thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>

#include "skerry/async/internal/context_values.h"
#include "skerry/resilience/internal/adaptive_limit.h"

namespace skerry::internal {

/// A queue is never full with fewer requests, and always with more.
inline constexpr std::uint32_t kMinShedQueueLength = 16;
inline constexpr std::uint32_t kMaxShedQueueLength = 10'000;
/// The limit is forgotten when no wait has come near the target for this many targets, so that a burst is welcome.
inline constexpr int kCalmTargets = 20;

class ShedQueue {
 public:
  /// A request is in the queue while its Place exists.
  class Place {
   public:
    /// Does nothing if `queue` is null. The queue must outlive the place.
    explicit Place(ShedQueue* queue);
    Place(Place&& other) noexcept : queue_(std::exchange(other.queue_, nullptr)), since_(other.since_) {}
    Place& operator=(Place&&) = delete;
    ~Place() { leave(); }

    /// Returns how long the request has waited, or zero if it has already left.
    std::chrono::nanoseconds leave();

   private:
    ShedQueue* queue_;
    AdaptiveLimit::TimePoint since_;
  };

  explicit ShedQueue(std::chrono::milliseconds target);

  bool is_full();

 private:
  const std::chrono::milliseconds target_;
  std::mutex mutex_;
  AdaptiveLimit limit_;
  AdaptiveLimit::TimePoint calm_at_;
};

/// Names the queue in which the running task, and those that it starts, wait for a database.
class DatabaseQueue final : ContextValue {
 public:
  /// The pointer must outlive this object.
  explicit DatabaseQueue(const std::shared_ptr<ShedQueue>& queue)
      : ContextValue(ValueKind::kDatabaseQueue, queue.get()), queue_(queue) {
    enter();
  }

  /// Call it before waiting for a connection.
  static ShedQueue::Place join();

 private:
  std::shared_ptr<const void> share() const override { return queue_; }
  const std::shared_ptr<ShedQueue>& queue_;
};

}  // namespace skerry::internal
