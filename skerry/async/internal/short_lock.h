// SPDX-License-Identifier: Apache-2.0
//
// ShortLock is a one-byte lock for critical sections of a few instructions that never wait. Unlocking is a plain store,
// so an uncontended section costs one atomic operation, compared with two for std::mutex. A contending thread spins for
// a few microseconds and then sleeps between attempts, since the holder must have been preempted.
//
//   std::lock_guard lock(short_lock);
#pragma once

#include <atomic>

namespace skerry::internal {

/// Backoff for a loop that waits for another thread to leave a short critical section: spins for a few microseconds,
/// then sleeps between attempts.
class ShortWait {
 public:
  void step() noexcept;

 private:
  int steps_ = 0;
};

class ShortLock {
 public:
  ShortLock() = default;
  ShortLock(const ShortLock&) = delete;
  ShortLock& operator=(const ShortLock&) = delete;

  void lock() noexcept {
    if (taken_.exchange(true, std::memory_order_acquire)) [[unlikely]]
      lock_taken();
  }
  void unlock() noexcept { taken_.store(false, std::memory_order_release); }

 private:
  void lock_taken() noexcept;
  std::atomic<bool> taken_{false};
};

}  // namespace skerry::internal
