// SPDX-License-Identifier: Apache-2.0
//
// RwLock: many readers or one writer. Fair: first come, first served, and readers in a row go in together. A reader
// that comes after a waiting writer waits behind it, so that readers cannot starve writers. Used across workers; a
// cancelled waiter leaves the queue and got nothing.
//
//   auto guard = co_await lock.read();      // unlocks when the guard goes
#pragma once

#include <cstddef>
#include <utility>

#include "skerry/async/internal/wait_queue.h"

namespace skerry {

/// Must outlive its waiters and guards. Not recursive: a reader that reads again waits for ever when a writer came in
/// between.
class RwLock final : internal::WaitQueue {
 public:
  enum class Mode : std::size_t { kRead, kWrite };

  /// Holds the lock until it goes. Movable; may be released on any worker.
  template <Mode mode>
  class [[nodiscard]] Guard {
   public:
    explicit Guard(RwLock* lock) : lock_(lock) {}
    Guard(Guard&& other) noexcept : lock_(std::exchange(other.lock_, nullptr)) {}
    Guard& operator=(Guard&&) = delete;
    ~Guard() { unlock(); }
    /// Idempotent.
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

  /// `auto guard = co_await lock.read();`
  LockWait<Mode::kRead> read() { return LockWait<Mode::kRead>(*this); }
  /// `auto guard = co_await lock.write();`
  LockWait<Mode::kWrite> write() { return LockWait<Mode::kWrite>(*this); }

 private:
  void release(Mode mode);
  bool try_take(std::size_t want) override;
  void grant() override;

  std::size_t readers_ = 0;
  bool writer_ = false;
};

}  // namespace skerry
