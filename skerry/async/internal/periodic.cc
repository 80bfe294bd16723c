// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/periodic.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "skerry/base/ids.h"

namespace skerry::internal {

SleepAwaiter pause_between_rounds(std::chrono::nanoseconds interval) {
  constexpr int kIntervalsPerJitter = 10;
  const auto most = static_cast<std::uint64_t>(std::max<std::int64_t>(interval.count(), 0) / kIntervalsPerJitter);
  return sleep(interval - std::chrono::nanoseconds(static_cast<std::int64_t>(random_below(most + 1))));
}

Task<> run_periodically(Rounds rounds, std::function<Task<>()> round, std::function<void(Error)> on_failure) {
  if (rounds.pauses_first) co_await pause_between_rounds(rounds.interval);
  for (;; co_await pause_between_rounds(rounds.interval)) {
    Result<> done = co_await round().result();
    if (done) continue;
    if (!on_failure) co_return co_await std::move(done);
    on_failure(std::move(done).error());
  }
}

}  // namespace skerry::internal
