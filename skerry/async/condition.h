// SPDX-License-Identifier: Apache-2.0
//
// Condition is a condition variable for tasks: it waits for a change to the state that a Mutex protects. Waiters are
// woken in FIFO order. It may be shared between workers.
//
//   auto guard = co_await mutex.lock();
//   while (queue.empty()) co_await not_empty.wait(guard);
#pragma once

#include <cstddef>

#include "skerry/async/internal/wait_queue.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry {

/// Must outlive its waiters.
class Condition final : internal::WaitQueue {
 public:
  /// Atomically releases the guard's mutex and waits for a notification, then locks the mutex again. There are no
  /// spurious wake-ups, but the state may have changed again, so check it in a loop. The guard must hold its mutex and
  /// outlive the task: await the task in the same expression. Cancellation or a deadline at any point leaves the guard
  /// empty and the mutex released, and passes any notification already received to the next waiter.
  Task<> wait(Mutex::Guard& guard);
  /// Wakes the longest-waiting task, if any. Thread-safe, with or without the mutex.
  void notify_one();
  /// Wakes all waiting tasks. Thread-safe.
  void notify_all();

 private:
  // Joins the queue before releasing the mutex, so that no notification is missed.
  class NotifyWait final : public internal::QueuedWait {
   public:
    NotifyWait(Condition& condition, Mutex::Guard& guard) : QueuedWait("condition", condition), guard_(guard) {}

   private:
    void entered() noexcept override { guard_.unlock(); }
    Mutex::Guard& guard_;
  };
  struct Notified;

  bool try_take(std::size_t) override { return false; }
  void grant() override {}
};

}  // namespace skerry
