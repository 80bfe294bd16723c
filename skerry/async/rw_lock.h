// SPDX-License-Identifier: Apache-2.0
//
// RwLock admits many readers or one writer. Waiters are served in FIFO order, and consecutive readers enter together. A
// reader queues behind a waiting writer, so readers cannot starve writers. It may be shared between workers. A
// cancelled waiter leaves the queue without the lock.
//
//   auto guard = co_await lock.read();      // unlocks when the guard is destroyed
#pragma once

#include <cstddef>
#include <utility>

#include "skerry/async/internal/wait_queue.h"

namespace skerry {

/// Must outlive its waiters and guards. Not recursive: a second read lock deadlocks if a writer has queued in between.
class RwLock final : internal::WaitQueue {
 public:
  enum class Mode : std::size_t { kRead, kWrite };

  /// Holds the lock until destroyed. Movable; may be released on any worker.
  template <Mode mode>
  class [[nodiscard]] Guard {
   public:
    explicit Guard(RwLock* lock) : lock_(lock) {}
    Guard(Guard&& other) noexcept : lock_(std::exchange(other.lock_, nullptr)) {}
    Guard& operator=(Guard&&) = delete;
    ~Guard() { unlock(); }
    /// Releases the lock early. Idempotent.
    void unlock() {
      if (lock_ != nullptr) std::exchange(lock_, nullptr)->release(mode);
    }

   private:
    RwLock* lock_;
  };

  template <Mode mode>
  class [[nodiscard]] LockWait final : public internal::QueuedWait {
   public:
    explicit LockWait(RwLock& lock)
        : QueuedWait(mode == Mode::kRead ? "read lock" : "write lock", lock, static_cast<std::size_t>(mode)),
          lock_(lock) {}
    Guard<mode> await_resume() noexcept {
      QueuedWait::await_resume();
      return Guard<mode>(&lock_);
    }

   private:
    RwLock& lock_;
  };

  /// `co_await lock.read()` waits for shared access and returns a guard.
  LockWait<Mode::kRead> read() { return LockWait<Mode::kRead>(*this); }
  /// `co_await lock.write()` waits for exclusive access and returns a guard.
  LockWait<Mode::kWrite> write() { return LockWait<Mode::kWrite>(*this); }

 private:
  void release(Mode mode);
  bool try_take(std::size_t want) override;
  void grant() override;

  std::size_t readers_ = 0;
  bool writer_ = false;
};

}  // namespace skerry
