// SPDX-License-Identifier: Apache-2.0
//
// Collects the live tasks of all workers. It starts no task itself, so it does not affect what it observes.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "skerry/async/internal/fiber.h"
#include "skerry/async/task_info.h"

namespace skerry {
class Runtime;
class Worker;
}  // namespace skerry

namespace skerry::internal {

/// Inspection results, in the order in which the workers responded.
struct Inspected {
  std::vector<TaskInfo> tasks;
  /// A timer or a descriptor may still wake a task.
  bool expects_events = false;
};

/// Calls `done` on the last worker to respond. Call from any thread while the workers are running.
void inspect(Runtime& runtime, std::function<void(Inspected)> done);

/// Appends a worker's live tasks. Call on that worker.
void append_tasks(const Worker& worker, std::vector<TaskInfo>& tasks);

}  // namespace skerry::internal
