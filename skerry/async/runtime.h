// SPDX-License-Identifier: Apache-2.0
//
// Runtime owns the worker threads and the thread pool for blocking calls. A process usually has one, created by
// Service; tests and tools create their own:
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
class SpareWorkers;
class Watchdog;
}  // namespace internal
namespace net {
class Network;
}

/// What to do when all tasks are waiting and no timer, watched file descriptor or blocking call can wake one. A thread
/// outside the runtime still could, so a deadlock is reported only after a delay and, except with kAbort, the process
/// keeps running.
enum class OnDeadlock {
  kIgnore,
  kReport,
  /// kReport in debug and sanitizer builds of the library, otherwise kIgnore.
  kReportInDebug,
  /// Aborts the process after the report. Meant for tests.
  kAbort,
};

/// The RuntimeOptions::stall_threshold that services use.
inline constexpr std::chrono::milliseconds kStallThreshold{50};

struct RuntimeOptions {
  /// The number of threads that run tasks; 0 means one per available CPU, within the cgroup's quota. Workers and
  /// pools inherit the main thread's affinity, so leave OMP_PROC_BIND unset.
  unsigned workers = 0;
  /// The maximum number of threads for blocking(f). They start on demand and exit when idle.
  std::size_t max_blocking_threads = 32;
  /// How many blocking(f) calls may wait for a thread. Further calls fail with RESOURCE_EXHAUSTED.
  std::size_t max_blocking_queue = 10'000;
  /// How long run() waits for cancelled detached tasks at shutdown before it aborts with a report.
  std::chrono::milliseconds stop_limit{10'000};
  /// A task that holds its worker for longer than this, delaying the other tasks there, is counted and reported with
  /// its stack. 0 disables the check, which saves a thread. Services use kStallThreshold. The check interrupts the
  /// worker with SIGURG, which ends a poll() or usleep() early. Time without a processor is no stall; it is reported
  /// without a stack, from a second on and at most once a minute. Without /proc, all elapsed time counts. A task in a
  /// call that a signal cannot interrupt, such as fsync, is reported with its stack when the call returns.
  std::chrono::milliseconds stall_threshold{0};
  /// A process that listens on a socket can always be woken, so it never reports a deadlock. Its /debug/tasks shows
  /// which tasks wait for each other.
  OnDeadlock on_deadlock = OnDeadlock::kReportInDebug;
  /// Receives human-readable reports of stalls, deadlocks and errors in detached tasks. May be called on any thread. If
  /// unset, reports go to standard error.
  std::function<void(const std::string& text)> on_report;
  /// Set only by skerry/sim. The runtime then has no threads or file descriptors: the simulation drives its workers,
  /// and connections use this network.
  net::Network* simulated_network = nullptr;
  /// Adds a worker that runs only Skerry's own leases, heartbeats and probes. A Service sets it. A lease in the
  /// database still needs a connection, so do not compute inside a transaction.
  bool control_worker = false;
  /// Adds a spare worker for each worker, if there are several. A Service sets it, and runs the handlers that
  /// compute for long on them (docs/build/existing-code.md): the requests of a route or gRPC method that holds
  /// its worker for more than 0.2 ms at a time, on average. The first 10 ms of a route's work, or its whole first
  /// request, still run on an ordinary worker, and a request stays on the worker where it began. The wait for a spare
  /// worker counts for deadlines and for load shedding. A stream takes turns with other requests at each message. A
  /// handler that has awaited something slow may have to wait for another's computation before it continues. If it
  /// holds a transaction meanwhile, compute on a pool instead.
  bool spare_workers = false;
  /// With a control worker, a Service fails its probes while a task has held a worker for this long, or all spare
  /// workers are held. It then gets no calls, but keeps its locks until it is killed. 0 disables that.
  std::chrono::milliseconds hang_timeout{30'000};
};

class Runtime {
 public:
  explicit Runtime(RuntimeOptions options = {});
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  /// Returns the runtime of the running task. Must be called from a task or from inside blocking(f).
  static Runtime& current();

  /// Calls f, which returns a Task<T>, on worker 0 and runs all workers until that task ends. Then cancels the
  /// remaining detached tasks and waits for them. The calling thread serves as worker 0. Rethrows the task's panic. May
  /// be called again after it returns.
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

  /// The number of ordinary workers.
  std::size_t worker_count() const { return worker_count_; }
  /// Also counts the spare workers and the control worker, whose indexes follow in this order.
  std::size_t all_worker_count() const { return workers_.size(); }
  Worker& worker(std::size_t index) { return *workers_[index]; }
  const Worker& worker(std::size_t index) const { return *workers_[index]; }
  /// The ordinary worker with the fewest live tasks.
  Worker& least_loaded();
  /// Null if there is none, as in any simulation.
  Worker* control_worker() const { return control_worker_; }
  internal::SpareWorkers* spare_workers() const { return spare_workers_.get(); }
  internal::BlockingPool& blocking_pool() { return *blocking_pool_; }
  const RuntimeOptions& options() const { return options_; }
  bool is_simulated() const { return options_.simulated_network != nullptr; }

  /// The number of live tasks on all workers. Thread-safe.
  std::size_t live_fibers() const;
  /// Lists the live tasks of all workers. Must be called from a task.
  Task<std::vector<TaskInfo>> tasks();
  /// How often a task has held its worker for longer than stall_threshold. Thread-safe.
  std::uint64_t stalls() const;
  /// How many exceptions have escaped from a task. Thread-safe.
  std::uint64_t panics() const { return panics_.load(std::memory_order_relaxed); }

  /// Sends a report to RuntimeOptions::on_report. Thread-safe.
  void report(const std::string& text) const;
  void count_panic() { panics_.fetch_add(1, std::memory_order_relaxed); }
  internal::Watchdog& watchdog() { return *watchdog_; }

  /// Called by a worker that found no live task left, so that the others wake up and check too.
  void interrupt_all();
  /// Called by a stopping worker: aborts with a list of the live tasks once stop_limit has passed.
  void check_stop_limit();

 private:
  void run_main(const std::function<void(Worker&)>& start);
  void main_done();

  RuntimeOptions options_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::size_t worker_count_ = 0;
  Worker* control_worker_ = nullptr;
  std::unique_ptr<internal::SpareWorkers> spare_workers_;
  std::unique_ptr<internal::BlockingPool> blocking_pool_;
  std::unique_ptr<internal::Watchdog> watchdog_;
  std::atomic<std::uint64_t> panics_{0};
  std::atomic<std::chrono::steady_clock::time_point> stop_since_{};
};

}  // namespace skerry
