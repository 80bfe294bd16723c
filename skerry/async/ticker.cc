// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/ticker.h"

#include <algorithm>

#include "skerry/async/panic.h"
#include "skerry/base/clock.h"

namespace skerry {

namespace internal {
namespace {

TickTimes times_from_now(std::chrono::nanoseconds period, std::int64_t burst) {
  if (period.count() <= 0) panic("the period of a ticker must be positive");
  if (burst < 1) panic("the burst of a ticker must be at least 1");
  return {deadline_after(period), period, burst};
}

}  // namespace

void TickTimes::take(TimePoint now) {
  const std::int64_t due = (now - next_) / period_ + 1;
  // Drop the oldest ticks; this tick is the first of the remainder.
  next_ += std::max<std::int64_t>(due - burst_, 0) * period_ + period_;
}

void TickCase::finish() { times_.take(steady_now()); }

}  // namespace internal

Ticker::Ticker(std::chrono::nanoseconds period, std::int64_t burst)
    : burst_(burst), times_(internal::times_from_now(period, burst)) {}

Task<> Ticker::tick() { co_await select(on_tick()); }

void Ticker::reset(std::chrono::nanoseconds period) { times_ = internal::times_from_now(period, burst_); }

}  // namespace skerry
