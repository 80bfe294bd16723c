// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/worker_steps.h"

#include <utility>

namespace skerry::internal {
namespace {

// Timers further away than this stand for "never".
constexpr std::chrono::years kLongestWait{100};

}  // namespace

/// Makes this thread act as the worker while in scope.
class WorkerSteps::AsWorker {
 public:
  explicit AsWorker(Worker& worker) : outer_(std::exchange(current_worker, &worker)) {}
  ~AsWorker() { current_worker = outer_; }
  AsWorker(const AsWorker&) = delete;
  AsWorker& operator=(const AsWorker&) = delete;

 private:
  Worker* outer_;
};

void WorkerSteps::take_ready(std::vector<WorkItem*>& items) {
  worker_.drain_inbox();
  while (!worker_.ready_.empty()) items.push_back(worker_.ready_.pop());
}

void WorkerSteps::run(WorkItem& item) {
  const AsWorker inside(worker_);
  item.run(&item);
}

void WorkerSteps::end_turn() {
  const AsWorker inside(worker_);
  worker_.run_end_of_turn();
}

void WorkerSteps::advance_timers() {
  const AsWorker inside(worker_);
  worker_.begin_turn();
}

std::optional<std::chrono::steady_clock::time_point> WorkerSteps::next_timer() const {
  const TimerWheel& timers = worker_.timers_;
  constexpr auto kLongestWaitMs = std::chrono::milliseconds(kLongestWait).count();
  if (timers.size() == 0 || timers.next_tick() - timers.now_tick() > kLongestWaitMs) return std::nullopt;
  return worker_.started_ + std::chrono::milliseconds(timers.next_tick());
}

void WorkerSteps::cancel_all() {
  const AsWorker inside(worker_);
  worker_.begin_stop();
}

}  // namespace skerry::internal
