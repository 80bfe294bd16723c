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

/// The worker of this thread, or null. Here, because nothing that a worker needs may need it in turn.
inline constinit thread_local Worker* current_worker = nullptr;

class BiasedLock {
 public:
  /// Makes favourites possible where the kernel can do it. Call once before threads are started: later it takes long.
  static void prepare();
  /// Has every thread of the process run a memory barrier now. Precondition: there is, or was, a favourite somewhere.
  static void synchronize_threads() noexcept;

  constexpr BiasedLock() = default;
  BiasedLock(const BiasedLock&) = delete;
  BiasedLock& operator=(const BiasedLock&) = delete;

  void lock() noexcept {
    const Worker* worker = current_worker;
    if (worker != nullptr && favourite_.load(std::memory_order_relaxed) == worker) [[likely]] {
      favourite_inside_.store(true, std::memory_order_relaxed);
      // For the compiler; for the processor, see the head of this file.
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
    // Always, which harms nobody: the processor need not wait to know where it goes, as it would for one of two stores.
    favourite_inside_.store(false, std::memory_order_release);
    if (!by_favourite) [[unlikely]]
      shared_.unlock();
  }
  /// Called inside: whether the worker is the favourite from the next time on, if it is not yet.
  bool favours(const Worker* worker) const noexcept { return favourite_.load(std::memory_order_relaxed) == worker; }

 private:
  void lock_shared(const Worker* worker) noexcept;
  void end_favour() noexcept;

  std::atomic<const Worker*> favourite_{nullptr};
  // Who took it last, until there was a favourite.
  const Worker* last_ = nullptr;
  std::uint8_t times_in_a_row_ = 0;
  bool had_favourite_ = false;
  // Written by whoever is inside.
  bool by_favourite_ = false;
  std::atomic<bool> favourite_inside_{false};
  ShortLock shared_;
};

}  // namespace skerry::internal
