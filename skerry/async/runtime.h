// SPDX-License-Identifier: Apache-2.0
//
// Runtime: the workers and the pool for blocking work. A process usually has one, made by Service; tests and tools make
// their own:
//
//   Runtime runtime({.workers = 2});
//   Result<int> answer = runtime.run([]() -> Task<int> { co_return co_await compute(); });
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/internal/spawn.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/task.h"
#include "skerry/async/task_info.h"

namespace skerry {

namespace internal {
class BlockingPool;
class Watchdog;
}  // namespace internal
namespace net {
class Network;
}

/// What happens when every task waits and nothing can wake one: no timer, no watched descriptor, no blocking call. A
/// thread that is not the runtime's may still do so, so it is told only after some time, and goes on.
enum class OnDeadlock {
  kIgnore,
  kReport,
  /// kReport in debug and sanitizer builds of the library, else kIgnore.
  kReportInDebug,
  /// Ends the process after the report, for tests.
  kAbort,
};

/// What services take for RuntimeOptions::stall_threshold.
inline constexpr std::chrono::milliseconds kStallThreshold{50};

struct RuntimeOptions {
  /// Threads that run tasks; 0 means one for each processor that this process may use.
  unsigned workers = 0;
  /// Threads for blocking(f), started when they are needed, ended after idling.
  std::size_t max_blocking_threads = 32;
  /// Calls of blocking(f) that wait for a thread; one more fails with RESOURCE_EXHAUSTED.
  std::size_t max_blocking_queue = 10'000;
  /// How long run() waits at its end for the cancelled detached tasks before it gives them up and aborts with a report.
  std::chrono::milliseconds stop_limit{10'000};
  /// A task that holds its worker for longer is counted, and reported with its stack: the other tasks of that worker
  /// wait meanwhile. 0: not looked for, which saves a thread. Services look for it, see kStallThreshold.
  std::chrono::milliseconds stall_threshold{0};
  OnDeadlock on_deadlock = OnDeadlock::kReportInDebug;
  /// Gets what the runtime reports to people: a task that holds its worker, a deadlock, the error of a detached task.
  /// Called on any thread. Standard error when unset.
  std::function<void(const std::string& text)> on_report;
  /// Set by skerry/sim alone. The runtime then has no threads and no descriptors: the simulation runs its workers, and
  /// connections go over this network.
  net::Network* simulated_network = nullptr;
};

class Runtime {
 public:
  explicit Runtime(RuntimeOptions options = {});
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  /// The runtime of the task that runs on this thread. Precondition: called from a task or a blocking call of one.
  static Runtime& current();

  /// Calls f, which returns a Task<T>, on worker 0 and runs all workers until that task ends; then cancels what is
  /// still running detached and waits for it. The calling thread is worker 0 meanwhile. Rethrows a panic of the task.
  /// May be called again afterwards.
  template <class F>
  auto run(F f) -> Result<internal::TaskValue<F>> {
    using T = internal::TaskValue<F>;
    std::optional<Result<T>> result;
    std::exception_ptr panic;
    run_main([&](Worker& worker) {
      internal::spawn_on(
          worker, nullptr, "main",
          [&](internal::SpawnEnd<T> end) {
            if (end.panic) {
              panic = end.panic;
            } else {
              result.emplace(std::move(*end.result));
            }
            main_done();
          },
          std::move(f));
    });
    if (panic) std::rethrow_exception(panic);
    return std::move(*result);
  }

  std::size_t worker_count() const { return workers_.size(); }
  Worker& worker(std::size_t index) { return *workers_[index]; }
  const Worker& worker(std::size_t index) const { return *workers_[index]; }
  /// The worker with the fewest live tasks.
  Worker& least_loaded();
  internal::BlockingPool& blocking_pool() { return *blocking_pool_; }
  const RuntimeOptions& options() const { return options_; }
  bool is_simulated() const { return options_.simulated_network != nullptr; }

  /// The number of live tasks on all workers. Any thread.
  std::size_t live_fibers() const;
  /// The live tasks of all workers. Call from a task.
  Task<std::vector<TaskInfo>> tasks();
  /// How many tasks held their worker for longer than stall_threshold. Any thread.
  std::uint64_t stalls() const;
  /// How many exceptions have left a task. Any thread.
  std::uint64_t panics() const { return panics_.load(std::memory_order_relaxed); }

  /// Tells people; see RuntimeOptions::on_report. Any thread.
  void report(const std::string& text) const;
  void count_panic() { panics_.fetch_add(1, std::memory_order_relaxed); }
  internal::Watchdog& watchdog() { return *watchdog_; }

  /// For a worker that has found that no task lives: the others look too.
  void interrupt_all();
  /// For a worker that is stopping: aborts with a report of the live tasks when they take longer than stop_limit.
  void check_stop_limit();

 private:
  void run_main(const std::function<void(Worker&)>& start);
  void main_done();

  RuntimeOptions options_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::unique_ptr<internal::BlockingPool> blocking_pool_;
  std::unique_ptr<internal::Watchdog> watchdog_;
  std::atomic<std::uint64_t> panics_{0};
  std::atomic<std::chrono::steady_clock::time_point> stop_since_{};
};

}  // namespace skerry
