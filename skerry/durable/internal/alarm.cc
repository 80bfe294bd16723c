// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/alarm.h"

#include "skerry/async/internal/periodic.h"
#include "skerry/async/timeout.h"
#include "skerry/telemetry/log.h"

namespace skerry::durable {

Task<> Alarm::run(AlarmOptions options, std::function<Task<NextLook>()> look) {
  for (Backoff backoff(options.backoff);;) {
    planned_ms_ = kNever;
    wake_.reset();
    const Result<NextLook> next = co_await look().result();
    std::chrono::nanoseconds pause{};
    if (next) {
      if (next->is_done) co_return;
      backoff.reset();
      planned_ms_ = next->due_ms;
      pause = time_until(next->due_ms, next->now_ms, options.sweep);
    } else {
      options.on_failure(next.error());
      pause = backoff.next();
    }
    (void)co_await with_timeout(pause, wake_.wait()).result();
  }
}

Task<> keep_pruning(std::chrono::milliseconds interval, const char* failure, std::function<Task<bool>()> prune) {
  // Lets other writers in.
  constexpr std::chrono::milliseconds kPauseBetweenBatches{100};
  for (;;) {
    const Result<bool> has_more = co_await prune().result();
    if (!has_more) log::warning(failure, {{"error", has_more.error().to_string()}});
    co_await skerry::internal::pause_between_rounds(has_more.value_or(false) ? kPauseBetweenBatches : interval);
  }
}

}  // namespace skerry::durable
