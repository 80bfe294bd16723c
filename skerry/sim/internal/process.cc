// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/internal/process.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "skerry/async/internal/blocking_pool.h"
#include "skerry/async/internal/inspection.h"
#include "skerry/base/check.h"
#include "skerry/base/ids.h"

namespace skerry::sim {
namespace {

// Threads for blocking(f): the number of calls that can complete out of order.
constexpr std::size_t kBlockingThreads = 4;
// Step limit for the tasks of a terminating process.
constexpr std::size_t kMaxStepsToEnd = 10'000'000;

/// Installs the process's clock on this thread while in scope.
class ClockGuard {
 public:
  explicit ClockGuard(const internal::SimulatedClock& clock) : outer_(internal::set_thread_clock(&clock)) {}
  ~ClockGuard() { internal::set_thread_clock(outer_); }
  ClockGuard(const ClockGuard&) = delete;
  ClockGuard& operator=(const ClockGuard&) = delete;

 private:
  const internal::SimulatedClock* outer_;
};

}  // namespace

Process::Process(net::Network& network, unsigned workers)
    : runtime_({.workers = workers, .max_blocking_threads = kBlockingThreads, .simulated_network = &network}) {
  for (std::size_t i = 0; i < runtime_.worker_count(); ++i) workers_.emplace_back(runtime_.worker(i));
}

Process::~Process() = default;

std::size_t Process::count_choices() {
  open_turns_.clear();
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    taken_.clear();
    workers_[i].take_ready(taken_);
    for (internal::WorkItem* item : taken_) ready_.push_back({i, item});
    if (workers_[i].has_end_of_turn()) open_turns_.push_back(i);
  }
  return ready_.size() + open_turns_.size();
}

void Process::run(std::size_t choice, const internal::SimulatedClock& clock) {
  const ClockGuard time(clock);
  if (choice >= ready_.size()) return workers_[open_turns_[choice - ready_.size()]].end_turn();
  const Ready chosen = std::exchange(ready_[choice], ready_.back());
  ready_.pop_back();
  workers_[chosen.worker].run(*chosen.item);
}

std::size_t Process::blocking_calls() { return runtime_.blocking_pool().queued(); }

void Process::run_blocking_call(const internal::SimulatedClock& clock) {
  const ClockGuard time(clock);
  const std::size_t startable = std::min(blocking_calls(), kBlockingThreads);
  if (startable > 0) runtime_.blocking_pool().run_on_this_thread(random_below(startable));
}

std::optional<std::chrono::steady_clock::time_point> Process::next_timer() const {
  std::optional<std::chrono::steady_clock::time_point> next;
  for (const internal::WorkerSteps& worker : workers_) {
    const auto timer = worker.next_timer();
    if (timer && (!next || *timer < *next)) next = timer;
  }
  return next;
}

void Process::advance_timers(const internal::SimulatedClock& clock) {
  const ClockGuard time(clock);
  for (internal::WorkerSteps& worker : workers_) worker.advance_timers();
}

void Process::end(internal::SimulatedClock clock) {
  for (internal::WorkerSteps& worker : workers_) worker.cancel_all();
  for (std::size_t step = 0; step < kMaxStepsToEnd; ++step) {
    if (const std::size_t choices = count_choices(); choices > 0) {
      run(random_below(choices), clock);
    } else if (runtime_.live_fibers() == 0) {
      return;
    } else if (blocking_calls() > 0) {
      run_blocking_call(clock);
    } else if (const auto timer = next_timer()) {
      clock.steady = std::max(clock.steady, *timer);
      advance_timers(clock);
    } else {
      break;
    }
  }
  fmt::print(stderr, "tasks still running after cancellation:\n{}", describe_tasks());
  SKERRY_CHECK(false, "cannot stop a simulated host: its tasks did not end");
}

std::string Process::describe_tasks() {
  std::vector<TaskInfo> tasks;
  for (std::size_t i = 0; i < runtime_.worker_count(); ++i) internal::append_tasks(runtime_.worker(i), tasks);
  return tasks_text(tasks);
}

}  // namespace skerry::sim
