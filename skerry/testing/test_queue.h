// SPDX-License-Identifier: Apache-2.0
//
// TestQueue is a test's view of a work queue of a TestService, which keeps its queues in memory. Link
// skerry::testing_queue.
//
//   skerry::testing::TestQueue<SendEmail> emails(mailer, "email");
//   mailer.post("/welcome/buyer@example.com");
//   std::vector<SendEmail> sent = emails.handled();
//
// A call blocks, and throws std::runtime_error if it fails or exceeds the timeout of the TestService.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "skerry/queue/queue.h"
#include "skerry/testing/internal/queue_probe.h"
#include "skerry/testing/test_service.h"

namespace skerry::testing {

/// Use it from the test's thread. The service must outlive it.
template <class T>
class TestQueue {
 public:
  /// Throws if the service has no such queue, or uses a broker.
  TestQueue(TestService& service, const std::string& name)
      : probe_(service, name), queue_(probe_.broker(), name, probe_.options()) {}

  /// Pushes a task, as another service would.
  void push(const T& task, queue::PushOptions options = {}) {
    probe_.run("push", [&]() -> Task<> { co_await queue_.push(task, std::move(options)); });
  }

  /// Returns all tasks that were pushed, including delayed ones and every one whose transaction has committed. First
  /// waits until there are at least `count`.
  std::vector<T> pushed(std::size_t count = 0) { return decode(probe_.pushed(count)); }
  /// Returns all tasks whose handler has succeeded. First waits until there are at least `count`, and no task is due or
  /// running. A task that waits for its delay or its next attempt is not due.
  std::vector<T> handled(std::size_t count = 0) { return decode(probe_.handled(count)); }
  /// Returns the tasks that were set aside, once no task is due or running.
  std::vector<queue::DeadTask> dead_tasks() {
    probe_.handled(0);
    std::vector<queue::DeadTask> dead;
    probe_.run("dead_tasks", [&]() -> Task<> { dead = co_await queue_.dead_tasks(queue::kMaxDeadTasks); });
    return dead;
  }

 private:
  std::vector<T> decode(const std::vector<std::string>& bodies) const {
    std::vector<T> tasks;
    for (const std::string& body : bodies) {
      Result<T> task = queue::Queue<T>::decode(body);
      if (!task) probe_.give_up(task.error().to_string());
      tasks.push_back(*std::move(task));
    }
    return tasks;
  }

  skerry::internal::QueueProbe probe_;
  queue::Queue<T> queue_;
};

}  // namespace skerry::testing
