// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/biased_lock.h"

#include <linux/membarrier.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "skerry/base/check.h"

namespace skerry::internal {
namespace {

// After this many acquisitions, the cost of revoking the bias is small compared with the savings.
constexpr int kTimesInARow = 200;

constinit std::atomic<bool> favourites_possible{false};

bool membarrier(int command) { return ::syscall(SYS_membarrier, command, 0, 0) == 0; }

}  // namespace

void BiasedLock::prepare() {
  favourites_possible.store(membarrier(MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED), std::memory_order_relaxed);
}

void BiasedLock::synchronize_threads() noexcept {
  SKERRY_CHECK(membarrier(MEMBARRIER_CMD_PRIVATE_EXPEDITED), "membarrier(2) failed after successful registration");
}

void BiasedLock::lock_shared(const Worker* worker) noexcept {
  shared_.lock();
  if (had_favourite_) {
    if (favourite_.load(std::memory_order_relaxed) != nullptr) end_favour();
    by_favourite_ = false;
    return;
  }
  if (worker != last_) times_in_a_row_ = 0;
  last_ = worker;
  if (worker == nullptr || ++times_in_a_row_ < kTimesInARow) return;
  // Takes effect on the next acquisition.
  had_favourite_ = true;
  if (favourites_possible.load(std::memory_order_relaxed)) favourite_.store(worker, std::memory_order_relaxed);
}

void BiasedLock::end_favour() noexcept {
  favourite_.store(nullptr, std::memory_order_relaxed);
  synchronize_threads();
  ShortWait wait;
  while (favourite_inside_.load(std::memory_order_acquire)) wait.step();
}

}  // namespace skerry::internal
