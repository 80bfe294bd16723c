// SPDX-License-Identifier: Apache-2.0
//
// TaskQueue hands tasks from any thread to the task that starts them.
#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry::internal {

struct NamedTask {
  std::string name;
  std::function<Task<>()> run;
};

/// Thread-safe.
class TaskQueue {
 public:
  void push(NamedTask task) {
    {
      std::lock_guard lock(mutex_);
      tasks_.push_back(std::move(task));
    }
    pushed_.set();
  }
  /// Removes and returns all tasks.
  std::vector<NamedTask> take() {
    pushed_.reset();
    std::lock_guard lock(mutex_);
    return std::exchange(tasks_, {});
  }
  /// Waits for a push after the last take().
  Task<> wait() { co_await pushed_.wait(); }

 private:
  std::mutex mutex_;
  std::vector<NamedTask> tasks_;
  Event pushed_;
};

}  // namespace skerry::internal
