// SPDX-License-Identifier: Apache-2.0
//
// BiasedLock is a ShortLock optimised for use by a single worker, as is typical of channels and mutexes. A worker that
// takes it many times in a row becomes its "favourite" and then locks with plain loads and stores, without an atomic
// read-modify-write. The first other thread to arrive revokes the bias permanently, which takes a few microseconds;
// from then on it is an ordinary ShortLock.
//
//   std::lock_guard lock(biased_lock);
//
// Why it is safe: the favourite sets "inside", then checks that it is still the favourite. The other thread revokes the
// bias, then checks "inside". Between those two steps it has the kernel run a memory barrier on every thread of the
// process (membarrier(2)), so at least one side sees the other's write. This is the asymmetric form of Dekker's
// algorithm.
#pragma once

#include <atomic>
#include <cstdint>

#include "skerry/async/internal/short_lock.h"

namespace skerry {
class Worker;
}

namespace skerry::internal {

/// This thread's worker, or null. Declared here to avoid a circular dependency on Worker.
inline constinit thread_local Worker* current_worker = nullptr;

class BiasedLock {
 public:
  /// Enables biasing if the kernel supports it. Call once before starting threads; it is slow afterwards.
  static void prepare();
  /// Runs a memory barrier on every thread of the process. Precondition: some lock is or was biased.
  static void synchronize_threads() noexcept;

  constexpr BiasedLock() = default;
  BiasedLock(const BiasedLock&) = delete;
  BiasedLock& operator=(const BiasedLock&) = delete;

  void lock() noexcept {
    const Worker* worker = current_worker;
    if (worker != nullptr && favourite_.load(std::memory_order_relaxed) == worker) [[likely]] {
      favourite_inside_.store(true, std::memory_order_relaxed);
      // Compiler barrier only; see the file comment for CPU ordering.
      std::atomic_signal_fence(std::memory_order_seq_cst);
      if (favourite_.load(std::memory_order_relaxed) == worker) [[likely]] {
        by_favourite_ = true;
        return;
      }
      favourite_inside_.store(false, std::memory_order_release);
    }
    lock_shared(worker);
  }
  void unlock() noexcept {
    const bool by_favourite = by_favourite_;
    // Unconditional, which is harmless: unlike with a choice of two stores, the CPU need not wait for the address.
    favourite_inside_.store(false, std::memory_order_release);
    if (!by_favourite) [[unlikely]]
      shared_.unlock();
  }
  /// Whether the lock is biased to the worker, now or from the next acquisition. Requires the lock.
  bool favours(const Worker* worker) const noexcept { return favourite_.load(std::memory_order_relaxed) == worker; }

 private:
  void lock_shared(const Worker* worker) noexcept;
  void end_favour() noexcept;

  std::atomic<const Worker*> favourite_{nullptr};
  // The last holder; tracked until the lock is first biased.
  const Worker* last_ = nullptr;
  std::uint8_t times_in_a_row_ = 0;
  bool had_favourite_ = false;
  // Written by the lock holder.
  bool by_favourite_ = false;
  std::atomic<bool> favourite_inside_{false};
  ShortLock shared_;
};

}  // namespace skerry::internal
