// SPDX-License-Identifier: Apache-2.0
//
// What the primitives share: a queue of waiting fibers, first come, first served. A primitive derives from WaitQueue,
// keeps its state under mutex() and says in grant() whose turn it is. Internal to async/.
//
// Invariants:
//  1. A linked waiter can be claimed under the lock alone, so whoever holds the lock decides between claim and cancel.
//  2. A waiter goes on only after the lock of whoever woke it was released: it may destroy the queue next.
#pragma once

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "skerry/async/internal/biased_lock.h"
#include "skerry/async/internal/fiber.h"

namespace skerry::internal {

class WaitQueue;

/// One place in the queue. It lives in the awaiter, in the waiting frame.
class QueuedWait : public Wait {
 public:
  /// `want` is what the queue's grant() reads. The queue outlives the wait.
  QueuedWait(const char* what, WaitQueue& queue, std::size_t want = 0) : Wait(what), queue_(queue), want_(want) {}
  /// True when the budget of the running task allows it and the queue gives what is wanted at once.
  bool await_ready() noexcept;
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
    return suspend(&frame.promise());
  }
  void await_resume() noexcept;
  bool cancel() noexcept override;
  const void* object() const override { return &queue_; }

  std::size_t want() const { return want_; }
  /// The id of the task that stands in the queue.
  std::uint64_t task() const { return fiber_->id(); }

 protected:
  /// Only before the wait is awaited.
  QueuedWait(QueuedWait&& other) noexcept : QueuedWait(other.what(), other.queue_, other.want_) {}
  ~QueuedWait() = default;

 private:
  friend class WaitQueue;
  /// The wait stands in the queue. Called once, under the lock, and not for a wait that was over at once.
  virtual void entered() noexcept {}
  std::coroutine_handle<> suspend(PromiseBase* frame) noexcept;

  WaitQueue& queue_;
  std::size_t want_;
  Fiber* fiber_ = nullptr;
  QueuedWait* previous_ = nullptr;
  QueuedWait* next_ = nullptr;
};

/// Must outlive its waiters.
class WaitQueue {
 public:
  WaitQueue() = default;
  WaitQueue(const WaitQueue&) = delete;
  WaitQueue& operator=(const WaitQueue&) = delete;

 protected:
  ~WaitQueue() = default;

  BiasedLock& mutex() const { return mutex_; }
  /// Under the lock: the one whose turn is next, or null.
  const QueuedWait* first() const { return first_; }
  /// Under the lock: takes the first one out and lets it go on. There must be one.
  void wake_first();

 private:
  friend class QueuedWait;
  /// Takes what is wanted if nobody waits before and it is there. Called under the lock.
  virtual bool try_take(std::size_t want) = 0;
  /// Wakes those whose turn it is, in order. Called under the lock after a wait came or left.
  virtual void grant() = 0;
  void push(QueuedWait& wait);
  void unlink(QueuedWait& wait);

  mutable BiasedLock mutex_;
  QueuedWait* first_ = nullptr;
  QueuedWait* last_ = nullptr;
};

}  // namespace skerry::internal
