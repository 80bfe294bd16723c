// SPDX-License-Identifier: Apache-2.0
//
// WorkerSteps runs a worker one step at a time, in an order that the caller chooses, instead of Worker::run with its
// thread and reactor. skerry/sim uses it to drive all workers of a simulation from one thread.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "skerry/async/internal/worker.h"

namespace skerry::internal {

class WorkerSteps {
 public:
  /// The worker belongs to a runtime with a simulated network (RuntimeOptions) and outlives this object.
  explicit WorkerSteps(Worker& worker) : worker_(worker) { worker_.begin_turn(); }

  /// Moves the ready items to the end of `items`, oldest first. The caller must run each one once.
  void take_ready(std::vector<WorkItem*>& items);
  void run(WorkItem& item);
  /// Checks for end-of-turn work, and runs it.
  bool has_end_of_turn() const { return !worker_.end_of_turn_.empty(); }
  void end_turn();
  /// Fires the timers that are due at steady_now().
  void advance_timers();
  /// No timer is due before this time, but one may be due later; nullopt without timers.
  std::optional<std::chrono::steady_clock::time_point> next_timer() const;
  /// Cancels all tasks, including those started later.
  void cancel_all();

 private:
  class AsWorker;
  Worker& worker_;
};

}  // namespace skerry::internal
