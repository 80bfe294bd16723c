// SPDX-License-Identifier: Apache-2.0
//
// Mutex, Semaphore and Event for tasks. They suspend the task, never its worker, serve waiters in FIFO order and may be
// shared between workers. A cancelled waiter leaves the queue without acquiring anything.
//
//   auto guard = co_await mutex.lock();      // unlocks when the guard is destroyed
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

/// A counting semaphore. Must outlive its waiters.
class Semaphore final : internal::WaitQueue {
 public:
  explicit Semaphore(std::size_t permits) : permits_(permits) {}

  /// The awaitable that acquire() returns.
  class [[nodiscard("has no effect unless awaited: co_await semaphore.acquire()")]] AcquireWait final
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
  /// Takes the permits and returns true if they are available and no task is waiting. Thread-safe.
  bool try_acquire(std::size_t count = 1) { return take(count, 0); }
  /// Returns permits and wakes the waiters that they satisfy. Thread-safe.
  void release(std::size_t count = 1);
  std::size_t available() const;

 private:
  bool take(std::size_t count, std::uint64_t task);
  bool try_take(std::size_t count) override;
  // Strictly FIFO, so that small requests cannot starve a large one.
  void grant() override;

  std::size_t permits_;
  // The id of the task that last took permits, for reports; 0 if they were taken outside a task.
  std::uint64_t taken_by_ = 0;
};

/// Mutual exclusion between tasks, meant to be held across co_await. Not recursive. Must outlive its waiters.
///
/// Most mutexes are used by one worker for a long time. The mutex is biased towards that worker, its "favourite", which
/// locks and unlocks with plain loads and stores until a task first has to wait or arrives from another worker. This is
/// safe for the same reason as BiasedLock, except that the favourite may hold the mutex indefinitely.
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

  class [[nodiscard("has no effect unless awaited: co_await mutex.lock()")]] LockWait {
   public:
    using WakesFiber = void;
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
    // Constructed only if the task has to wait.
    std::optional<HolderWait> wait_;
  };

  /// `co_await mutex.lock()` waits for the mutex and returns a Guard that holds it.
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
  // The bias was revoked during the favourite's lock or unlock. The revoker may or may not have seen the mutex held.
  bool take_late(const Worker* worker, std::uint64_t task) noexcept;
  void unlock_late() noexcept;
  // The following are called under the lock.
  void end_favour() noexcept;
  void release() noexcept;
  bool try_take(std::size_t) override { return false; }
  void grant() override;

  // Null before the bias is set, and permanently after it is revoked. There are no waiters while it is set.
  std::atomic<const Worker*> favourite_{nullptr};
  // The id of the holding task, or 0. The first member applies while biased, and only the favourite writes it.
  std::atomic<std::uint64_t> held_by_favourite_{0};
  std::uint64_t holder_ = 0;
  bool had_favourite_ = false;
  // The mutex was held when the bias was revoked, and has not been released since.
  bool held_since_favour_ = false;
};

/// A flag that tasks can wait for. It stays set until reset(). Must outlive its waiters.
class Event final : internal::WaitQueue {
 public:
  class [[nodiscard]] EventWait final : public internal::QueuedWait {
   public:
    explicit EventWait(Event& event) : QueuedWait("event", event) {}
  };

  /// `co_await event.wait()` waits until the event is set.
  EventWait wait() { return EventWait(*this); }
  /// Wakes all waiters; later waits complete immediately. Thread-safe.
  void set();
  void reset();
  bool is_set() const;

 private:
  bool try_take(std::size_t) override { return set_; }
  void grant() override;

  bool set_ = false;
};

}  // namespace skerry
