// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/running_workers.h"

#include <mutex>
#include <unordered_set>

#include "skerry/async/go.h"

namespace skerry::internal {
namespace {

struct RunningWorkers {
  std::mutex mutex;
  std::unordered_set<Worker*> all;
};

RunningWorkers& running_workers() {
  static auto* const kRunning = new RunningWorkers;  // tidy: allow(new) static objects may use it at the exit
  return *kRunning;
}

}  // namespace

void note_running(Worker* worker, bool is_running) {
  const std::lock_guard lock(running_workers().mutex);
  running_workers().all.erase(worker);
  if (is_running) running_workers().all.insert(worker);
}

void drop_on(Worker* worker, std::shared_ptr<void> value) {
  if (worker == Worker::current()) return;
  const std::lock_guard lock(running_workers().mutex);
  if (!running_workers().all.contains(worker)) return;
  go_on(*worker, "free a value", [](std::shared_ptr<void>) -> Task<> { co_return; }, std::move(value));
}

}  // namespace skerry::internal
