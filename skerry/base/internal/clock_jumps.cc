// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/clock_jumps.h"

#include <utility>

namespace skerry::internal {

std::chrono::nanoseconds ClockJumps::poll() {
  const auto system_before = std::exchange(system_, system_now());
  const auto steady_before = std::exchange(steady_, steady_now());
  const std::chrono::nanoseconds step = (system_ - system_before) - (steady_ - steady_before);
  return std::chrono::abs(step) < kMinClockJump ? std::chrono::nanoseconds(0) : step;
}

void RetentionClock::resume(Time newest, std::chrono::milliseconds retention) {
  const std::scoped_lock lock(mutex_);
  const std::chrono::nanoseconds age = system_now() - newest;
  // Milliseconds, because a retention of centuries would overflow nanoseconds.
  if (std::chrono::floor<std::chrono::milliseconds>(age) <= retention) return;
  lead_ = age;
  jumped_at_ = steady_now();
}

RetentionClock::Time RetentionClock::read() {
  const std::scoped_lock lock(mutex_);
  const std::chrono::nanoseconds jump = jumps_.poll();
  lead_ += jump;
  if (jump.count() > 0) jumped_at_ = steady_now();
  if (lead_ < kMinClockJump || steady_now() - jumped_at_ >= kClockProbation) lead_ = {};
  return system_now() - lead_;
}

}  // namespace skerry::internal
