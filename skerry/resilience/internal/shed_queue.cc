// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/shed_queue.h"

#include "skerry/base/clock.h"

namespace skerry::internal {

ShedQueue::ShedQueue(std::chrono::milliseconds target)
    : target_(target),
      limit_(
          {.target_latency = target, .min_concurrency = kMinShedQueueLength, .max_concurrency = kMaxShedQueueLength}) {}

bool ShedQueue::is_full() {
  const std::lock_guard lock(mutex_);
  if (limit_.has_room()) return false;
  if (limit_.limit() == kMaxShedQueueLength || steady_now() < calm_at_) return true;
  limit_.restart();
  return !limit_.has_room();
}

// The clock is read under the lock, because the limit needs times that never go back.
ShedQueue::Place::Place(ShedQueue* queue) : queue_(queue) {
  if (queue_ == nullptr) return;
  const std::lock_guard lock(queue_->mutex_);
  since_ = steady_now();
  queue_->limit_.enter(since_);
}

std::chrono::nanoseconds ShedQueue::Place::leave() {
  ShedQueue* const queue = std::exchange(queue_, nullptr);
  if (queue == nullptr) return {};
  const std::lock_guard lock(queue->mutex_);
  const AdaptiveLimit::TimePoint now = steady_now();
  queue->limit_.ended(since_, now);
  if ((now - since_) * 2 > queue->target_) queue->calm_at_ = now + kCalmTargets * queue->target_;
  return now - since_;
}

ShedQueue::Place DatabaseQueue::join() {
  // Context values are constant for the runtime, but the queue itself is not.
  const void* queue = current_values().find(ValueKind::kDatabaseQueue);
  return ShedQueue::Place(static_cast<ShedQueue*>(const_cast<void*>(queue)));
}

}  // namespace skerry::internal
