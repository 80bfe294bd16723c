// SPDX-License-Identifier: Apache-2.0
//
// The FIFO queue of waiting fibers behind the synchronisation primitives. A primitive derives from WaitQueue, guards
// its state with mutex() and decides in grant() which waiters to wake.
//
// Invariants:
//  1. A queued waiter can be claimed only under the lock, so the lock decides a race between wake-up and cancellation.
//  2. A waiter continues only after its waker has released the lock, because it may destroy the queue next.
#pragma once

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "skerry/async/internal/biased_lock.h"
#include "skerry/async/internal/fiber.h"

namespace skerry::internal {

class WaitQueue;

/// A queue entry. It lives in the awaiter, in the waiting frame.
class QueuedWait : public Wait {
 public:
  /// `want` is interpreted by the queue's grant(). The queue must outlive the wait.
  QueuedWait(const char* what, WaitQueue& queue, std::size_t want = 0) : Wait(what), queue_(queue), want_(want) {}
  /// True if the running task has scheduling budget left and the request can be granted immediately.
  bool await_ready() noexcept;
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
    return suspend(&frame.promise());
  }
  void await_resume() noexcept;
  bool cancel() noexcept override;
  const void* object() const override { return &queue_; }

  std::size_t want() const { return want_; }
  /// The id of the waiting task.
  std::uint64_t task() const { return fiber_->id(); }

 protected:
  /// Only before the wait is awaited.
  QueuedWait(QueuedWait&& other) noexcept : QueuedWait(other.what(), other.queue_, other.want_) {}
  ~QueuedWait() = default;

 private:
  friend class WaitQueue;
  /// Called once, under the lock, after the wait is queued. Not called if it completes immediately.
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
  /// Returns the first waiter, or null. Requires the lock.
  const QueuedWait* first() const { return first_; }
  /// Dequeues and wakes the first waiter, which must exist. Requires the lock.
  void wake_first();

 private:
  friend class QueuedWait;
  /// Grants the request if it can be met and no task is waiting. Called under the lock.
  virtual bool try_take(std::size_t want) = 0;
  /// Wakes the waiters that can proceed, in order. Called under the lock after a waiter joins or leaves.
  virtual void grant() = 0;
  void push(QueuedWait& wait);
  void unlink(QueuedWait& wait);

  mutable BiasedLock mutex_;
  QueuedWait* first_ = nullptr;
  QueuedWait* last_ = nullptr;
};

}  // namespace skerry::internal
