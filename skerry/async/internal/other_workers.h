// SPDX-License-Identifier: Apache-2.0
//
// Runs a part of a task on another worker.
#pragma once

#include <functional>

#include "skerry/async/internal/worker.h"
#include "skerry/async/task.h"

namespace skerry::internal {

/// Runs the task that `make` returns on the worker, as a child of the caller.
Task<> run_on(Worker* worker, std::function<Task<>()> make);

/// The control worker if the runtime has one, and otherwise the current one. What runs there must never block.
Worker& worker_for_upkeep();

/// Runs `work`, and `upkeep` on worker_for_upkeep() until `work` has ended: cancelled work that goes on still needs its
/// lease. An error of `upkeep` cancels `work`, and is the result.
Task<> with_upkeep(Task<> work, std::function<Task<>()> upkeep);

}  // namespace skerry::internal
