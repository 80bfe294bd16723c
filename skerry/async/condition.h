// SPDX-License-Identifier: Apache-2.0
//
// Condition: waiting, with a mutex, for what the mutex protects to change. First come, first served; used across
// workers.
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
  /// Lets the guard's mutex go and waits, in one step, until it is notified; returns with the mutex held by the guard
  /// again. There is no spurious wake-up, but what was waited for may have changed again: test it in a loop. The guard
  /// must hold its mutex and outlive the task, so await it in the same expression. Ended by cancellation or a deadline
  /// at any point, it leaves the guard empty and the mutex free; a notification that it had got already goes to the
  /// next waiter.
  Task<> wait(Mutex::Guard& guard);
  /// Wakes the one that waits longest, if any. Any thread, with or without the mutex.
  void notify_one();
  /// Wakes all that wait now. Any thread.
  void notify_all();

 private:
  // Stands in the queue before it lets the mutex go, so that no notification is missed.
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
