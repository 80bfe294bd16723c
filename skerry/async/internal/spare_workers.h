// SPDX-License-Identifier: Apache-2.0
//
// The spare workers take tasks that compute for long, so that the ordinary workers stay free for their sockets. A task
// waits in a shared queue until a spare worker has nothing else to do, and then stays there
// (docs/adr/0038-long-handlers-move-to-spare-workers.md).
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "skerry/async/internal/worker.h"
#include "skerry/async/task.h"

namespace skerry::internal {

/// Thread-safe.
class SpareWorkers {
  struct Job;

 public:
  /// The tasks of one kind, in order. The lanes take turns, so that the backlog of one holds up no other.
  using Lane = std::list<Job*>;

  explicit SpareWorkers(std::span<const std::unique_ptr<Worker>> workers);

  /// Runs the task that `make` returns as a child of the caller, with the caller's own context values. If the caller is
  /// cancelled first, it never starts; if later, its outcome counts. The caller limits the length of the lane.
  Task<> run(Lane* lane, std::function<Task<>()> make);
  /// Drops the pointer on a spare worker, or here if those are far behind. Call it from a task.
  void drop(std::shared_ptr<const void> value);
  std::size_t queued() const;

 private:
  /// As a work item or a timer, it looks for a job.
  struct Spare : WorkItem, TimerNode {
    SpareWorkers* owner = nullptr;
    Worker* worker = nullptr;
    bool is_looking = false;
    std::size_t jobs = 0;
    int turns_waited = 0;
    /// How long it may still wait for the jobs that it has, instead of taking another.
    std::chrono::nanoseconds patience{0};
    Deadline settled_at;
    bool is_patient = false;

    /// Adds to the patience for a long turn, and takes from it for a wait. Call it on the worker.
    void settle();
    bool waits_for_jobs() const;
  };
  struct JobEnd;

  static Task<> run_job(Job* job);
  void look_for_job(Spare& spare);
  // These require the mutex.
  static void start(Job* job, Spare& spare);
  Spare* find_idle();
  void call_for_help();

  mutable std::mutex mutex_;
  std::vector<Spare> spares_;
  /// The lanes that have jobs.
  std::deque<Lane*> turns_;
  std::atomic<int> dropping_ = 0;
};

}  // namespace skerry::internal
