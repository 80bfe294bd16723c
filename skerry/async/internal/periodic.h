// SPDX-License-Identifier: Apache-2.0
//
// Background work that repeats at an interval. Each pause is up to a tenth shorter than the interval, at random, so
// that processes that started together do not keep asking a database or a registry at the same moment. It is never
// longer, so a lease may count on it. Work that samples at fixed times uses a Ticker instead.
#pragma once

#include <chrono>
#include <functional>

#include "skerry/async/sleep.h"
#include "skerry/async/task.h"

namespace skerry::internal {

/// For a loop that keeps state from round to round.
SleepAwaiter pause_between_rounds(std::chrono::nanoseconds interval);

struct Rounds {
  std::chrono::nanoseconds interval;
  /// Whether a pause also precedes the first round.
  bool pauses_first = false;
};

/// Runs `round` until cancelled. A failure goes to `on_failure`; without that, it ends the task.
Task<> run_periodically(Rounds rounds, std::function<Task<>()> round, std::function<void(Error)> on_failure = nullptr);

}  // namespace skerry::internal
