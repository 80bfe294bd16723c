// SPDX-License-Identifier: Apache-2.0
//
// Alarm runs a loop that looks for due rows: when the next one is due, when a commit of this process adds an earlier
// one, and now and then for the rows of other processes.
#pragma once

#include <atomic>
#include <functional>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/durable/internal/decisions.h"
#include "skerry/resilience/backoff.h"

namespace skerry::durable {

struct NextLook {
  std::int64_t due_ms = kNever;
  std::int64_t now_ms = 0;
  /// Ends the loop.
  bool is_done = false;
};

struct AlarmOptions {
  /// The longest time between two looks that succeed.
  std::chrono::milliseconds sweep;
  std::function<void(const Error&)> on_failure;
  BackoffPolicy backoff = {.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(5)};
};

/// Thread-safe, for one run() at a time.
class Alarm {
 public:
  Task<> run(AlarmOptions options, std::function<Task<NextLook>()> look);

  /// Causes a look that begins after this call.
  void wake() { wake_.set(); }
  /// The same, unless the loop will look by then anyway. Call it after the commit.
  void wake_for(std::int64_t due_ms) {
    if (due_ms < planned_ms_) wake();
  }

 private:
  Event wake_;
  /// kNever during a look, which may miss a commit.
  std::atomic<std::int64_t> planned_ms_ = kNever;
};

/// Calls `prune` at the interval until cancelled, and again soon while it says that there is more. `failure` is logged.
Task<> keep_pruning(std::chrono::milliseconds interval, const char* failure, std::function<Task<bool>()> prune);

}  // namespace skerry::durable
