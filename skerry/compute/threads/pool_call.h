// SPDX-License-Identifier: Apache-2.0
//
// PoolCall is one task's wait for a pool, from the queue to the end of its batch.
#pragma once

#include <chrono>
#include <coroutine>
#include <cstddef>
#include <list>
#include <optional>

#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/timer_wheel.h"
#include "skerry/base/result.h"
#include "skerry/resilience/internal/shed_queue.h"

namespace skerry::internal {

struct PoolLane;
struct RunningBatch;

struct PoolItem {
  void* data;
  std::size_t weight = 1;
};

/// Lives in the frame of the waiting task. While that waits, the pool's mutex guards the members.
struct PoolCall final : Wait, TimerNode {
  PoolCall(PoolLane& in, PoolItem what, bool traced);
  ~PoolCall();

  bool await_ready() const noexcept { return false; }
  template <class P>
  bool await_suspend(std::coroutine_handle<P> frame) noexcept {
    return suspend(&frame.promise());
  }
  void await_resume() const noexcept {}
  bool suspend(PromiseBase* frame) noexcept;
  bool cancel() noexcept override;

  PoolLane& lane;
  const PoolItem item;
  const bool is_traced;
  Fiber* const fiber = Fiber::current();
  const std::chrono::steady_clock::time_point queued_at = steady_now();
  /// Empty within the next batch of its lane: waiting for that is no overload, and shedding it would shrink batches.
  std::optional<ShedQueue::Place> shed_place;

  /// Set while it is queued, and while it runs.
  std::optional<std::list<PoolCall*>::iterator> position;
  RunningBatch* batch = nullptr;
  bool is_abandoned = false;

  Result<> outcome;
  /// The limit that rejected it, or null.
  const char* rejected_by = nullptr;
  std::chrono::nanoseconds waited{0};
  /// 0 unless it ran.
  std::size_t batch_size = 0;
  /// Only the first call of a batch has it.
  std::optional<std::chrono::nanoseconds> batch_duration;
};

}  // namespace skerry::internal
