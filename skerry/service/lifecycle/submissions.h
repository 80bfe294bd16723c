// SPDX-License-Identifier: Apache-2.0
//
// Submissions runs the tasks of Service::submit, spread over the workers.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <vector>

#include "skerry/service/internal/submission.h"
#include "skerry/service/lifecycle/task_queue.h"

namespace skerry::internal {

inline constexpr std::size_t kMaxSubmissions = 10'000;

/// Thread-safe.
class Submissions {
 public:
  /// The first submission adds a task to `background`.
  explicit Submissions(TaskQueue& background) : background_(background) {}

  void add(std::unique_ptr<Submission> submission);
  /// Fails the submissions that have not started, and all later ones.
  void close();

 private:
  Task<> start_all();
  Task<> run_one(std::unique_ptr<Submission> submission);
  std::vector<std::unique_ptr<Submission>> take();

  TaskQueue& background_;
  std::atomic<std::size_t> unfinished_ = 0;
  Event added_;
  std::mutex mutex_;
  bool has_task_ = false;
  bool is_closed_ = false;
  std::vector<std::unique_ptr<Submission>> waiting_;
};

}  // namespace skerry::internal
