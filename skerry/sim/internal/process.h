// SPDX-License-Identifier: Apache-2.0
//
// Process is one run of a simulated host, from boot to shutdown: a runtime without threads, clock or file descriptors
// that executes one step at a time on request.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/internal/worker_steps.h"
#include "skerry/async/runtime.h"
#include "skerry/base/clock.h"

namespace skerry::net {
class Network;
}

namespace skerry::sim {

class Process {
 public:
  Process(net::Network& network, unsigned workers);
  /// Precondition: `end` was called.
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  Runtime& runtime() { return runtime_; }

  /// Returns the number of possible next steps: ready tasks and pending ends of turns.
  std::size_t count_choices();
  /// Runs one step. Precondition: count_choices() was called since the last step and returned more than `choice`.
  void run(std::size_t choice, const internal::SimulatedClock& clock);

  /// The number of blocking(f) calls waiting for a thread.
  std::size_t blocking_calls();
  /// Runs one queued call, if any remain.
  void run_blocking_call(const internal::SimulatedClock& clock);

  /// When a timer may be due next; nullopt without timers.
  std::optional<std::chrono::steady_clock::time_point> next_timer() const;
  void advance_timers(const internal::SimulatedClock& clock);

  /// Cancels all tasks and runs them to completion on a private clock that advances immediately.
  void end(internal::SimulatedClock clock);

  /// The live tasks and what they wait for.
  std::string describe_tasks();

 private:
  struct Ready {
    std::size_t worker;
    internal::WorkItem* item;
  };

  Runtime runtime_;
  std::vector<internal::WorkerSteps> workers_;
  std::vector<Ready> ready_;
  std::vector<std::size_t> open_turns_;
  std::vector<internal::WorkItem*> taken_;
};

}  // namespace skerry::sim
