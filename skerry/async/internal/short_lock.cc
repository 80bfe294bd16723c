// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/short_lock.h"

#include <ctime>

#include "skerry/async/internal/relax_processor.h"

namespace skerry::internal {
namespace {

// A few microseconds: much longer than a short critical section.
constexpr int kStepsAwake = 100;
constexpr timespec kSleep{.tv_sec = 0, .tv_nsec = 20'000};

}  // namespace

void ShortWait::step() noexcept {
  if (++steps_ % kStepsAwake == 0) {
    // Avoids nanosleep, which debug builds forbid in tasks.
    ::clock_nanosleep(CLOCK_MONOTONIC, 0, &kSleep, nullptr);
  } else {
    relax_processor();
  }
}

void ShortLock::lock_taken() noexcept {
  ShortWait wait;
  do {
    while (taken_.load(std::memory_order_relaxed)) wait.step();
  } while (taken_.exchange(true, std::memory_order_acquire));
}

}  // namespace skerry::internal
