// SPDX-License-Identifier: Apache-2.0
//
// Mutex, Semaphore and Event for tasks: they suspend the task and never the worker. Fair: first come, first served. All
// may be used across workers. A cancelled waiter leaves the queue and got nothing.
//
//   auto guard = co_await mutex.lock();      // unlocks when the guard goes
#pragma once

#include <atomic>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <utility>

#include "skerry/async/internal/wait_queue.h"
#include "skerry/async/internal/worker.h"

namespace skerry {

class Condition;

/// Counts permits. Must outlive its waiters.
class Semaphore final : internal::WaitQueue {
 public:
  explicit Semaphore(std::size_t permits) : permits_(permits) {}

  /// `co_await` of permits. See acquire.
  class [[nodiscard("nothing is acquired before it is awaited: co_await semaphore.acquire()")]] AcquireWait final
      : public internal::QueuedWait {
   public:
    AcquireWait(Semaphore& semaphore, std::size_t count)
        : QueuedWait("semaphore", semaphore, count), semaphore_(semaphore) {}
    bool await_ready() noexcept;
    std::uint64_t holder() const override;

   private:
    Semaphore& semaphore_;
  };

  /// `co_await semaphore.acquire(n)`: waits until n permits are free and takes them.
  AcquireWait acquire(std::size_t count = 1) { return {*this, count}; }
  /// Takes the permits if they are free and nobody waits before. Any thread.
  bool try_acquire(std::size_t count = 1) { return take(count, 0); }
  /// Any thread.
  void release(std::size_t count = 1);
  std::size_t available() const;

 private:
  bool take(std::size_t count, std::uint64_t task);
  bool try_take(std::size_t count) override;
  // In order: a large request at the head is not overtaken, so it is never starved.
  void grant() override;

  std::size_t permits_;
  // The id of the task that took permits last, for reports. 0: taken outside of tasks.
  std::uint64_t taken_by_ = 0;
};

/// Mutual exclusion between tasks. Not recursive. Holding it over a co_await is what it is for. Outlives its waiters.
///
/// Most are used by one worker for long. That one becomes the mutex's favourite and then takes and releases it by plain
/// loads and stores, until the first time that somebody has to wait or comes from elsewhere. This is as safe as in
/// BiasedLock, and for the same reason; but here the favourite may stay inside for as long as it likes.
class Mutex final : internal::WaitQueue {
 public:
  class [[nodiscard]] Guard {
   public:
    explicit Guard(Mutex* mutex) : mutex_(mutex) {}
    Guard(Guard&& other) noexcept : mutex_(std::exchange(other.mutex_, nullptr)) {}
    Guard& operator=(Guard&&) = delete;
    ~Guard() { unlock(); }
    void unlock() {
      if (mutex_ != nullptr) std::exchange(mutex_, nullptr)->unlock();
    }
    bool holds() const { return mutex_ != nullptr; }

   private:
    friend class Condition;
    Mutex* mutex_;
  };

  class [[nodiscard("nothing is locked before it is awaited: co_await mutex.lock()")]] LockWait {
   public:
    explicit LockWait(Mutex& mutex) : mutex_(mutex) {}
    LockWait(LockWait&& other) noexcept : mutex_(other.mutex_) {}
    bool await_ready() noexcept {
      Worker* worker = Worker::current();
      return worker->spend_budget() && mutex_.take(worker, worker->fiber()->id());
    }
    template <class P>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) noexcept {
      return wait_.emplace(mutex_).await_suspend(frame);
    }
    Guard await_resume() noexcept {
      if (wait_) wait_->await_resume();
      return Guard(&mutex_);
    }

   private:
    class HolderWait final : public internal::QueuedWait {
     public:
      explicit HolderWait(Mutex& mutex) : QueuedWait("mutex", mutex), mutex_(mutex) {}
      std::uint64_t holder() const override;

     private:
      Mutex& mutex_;
    };

    Mutex& mutex_;
    // Made only where there is something to wait for.
    std::optional<HolderWait> wait_;
  };

  /// `auto guard = co_await mutex.lock();`
  LockWait lock() { return LockWait(*this); }

 private:
  bool take(const Worker* worker, std::uint64_t task) noexcept {
    if (favourite_.load(std::memory_order_relaxed) != worker || held_by_favourite_.load(std::memory_order_relaxed) != 0)
      return take_shared(worker, task);
    held_by_favourite_.store(task, std::memory_order_relaxed);
    std::atomic_signal_fence(std::memory_order_seq_cst);
    if (favourite_.load(std::memory_order_relaxed) == worker) [[likely]]
      return true;
    return take_late(worker, task);
  }
  void unlock() noexcept {
    const Worker* worker = Worker::current();
    if (worker == nullptr || favourite_.load(std::memory_order_relaxed) != worker) return unlock_shared();
    held_by_favourite_.store(0, std::memory_order_release);
    std::atomic_signal_fence(std::memory_order_seq_cst);
    if (favourite_.load(std::memory_order_relaxed) != worker) [[unlikely]]
      unlock_late();
  }

  bool take_shared(const Worker* worker, std::uint64_t task) noexcept;
  void unlock_shared() noexcept;
  // The favour ended while the favourite was taking or releasing: whoever ended it has seen the mutex held, or has not.
  bool take_late(const Worker* worker, std::uint64_t task) noexcept;
  void unlock_late() noexcept;
  // The following are called under the lock.
  void end_favour() noexcept;
  void release() noexcept;
  bool try_take(std::size_t) override { return false; }
  void grant() override;

  // Null before there is a favourite, and for good after it. While there is one, nobody waits.
  std::atomic<const Worker*> favourite_{nullptr};
  // The id of the task that holds the mutex, or 0: the first while there is a favourite, whose worker alone writes it.
  std::atomic<std::uint64_t> held_by_favourite_{0};
  std::uint64_t holder_ = 0;
  bool had_favourite_ = false;
  // The mutex was held when the favour ended, and has not been released since.
  bool held_since_favour_ = false;
};

/// A condition that becomes true, until reset. Must outlive its waiters.
class Event final : internal::WaitQueue {
 public:
  class [[nodiscard]] EventWait final : public internal::QueuedWait {
   public:
    explicit EventWait(Event& event) : QueuedWait("event", event) {}
  };

  /// `co_await event.wait()`.
  EventWait wait() { return EventWait(*this); }
  /// Any thread: wakes all waiters; later waits end at once.
  void set();
  void reset();
  bool is_set() const;

 private:
  bool try_take(std::size_t) override { return set_; }
  void grant() override;

  bool set_ = false;
};

}  // namespace skerry
