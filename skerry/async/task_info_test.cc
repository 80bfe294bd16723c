// SPDX-License-Identifier: Apache-2.0
//
// Reporting of live tasks.
#include "skerry/async/task_info.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <source_location>

#include "skerry/async/channel.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {

// Not in the anonymous namespace: the tests look for these names.
namespace task_info_test {

Task<> wait_for(Event* end) { co_await end->wait(); }
Task<> outer(Event* end) { co_await wait_for(end); }

}  // namespace task_info_test

namespace {

using async_test::run_on;
using async_test::until_waiting;

TaskInfo waiting_for(const std::vector<TaskInfo>& tasks, std::string_view state, std::string_view name) {
  const auto found =
      std::ranges::find_if(tasks, [&](const TaskInfo& task) { return task.state == state && task.name == name; });
  EXPECT_NE(found, tasks.end()) << state;
  return found != tasks.end() ? *found : TaskInfo();
}

TEST(TaskInfo, reports_spawn_site_and_awaiters) {
  Event end;
  const Result<> result = run_on(2, [&]() -> Task<> {
    const auto here = std::source_location::current();
    go_named("waits", task_info_test::outer, &end);
    co_await until_waiting("event", 1);
    const TaskInfo task = waiting_for(co_await Runtime::current().tasks(), "event", "waits");
    end.set();
    const CodePlace spawned = task.spawn_place();
    EXPECT_TRUE(spawned.file.ends_with("task_info_test.cc")) << spawned.text();
    EXPECT_EQ(spawned.line, static_cast<int>(here.line()) + 1);
    const std::vector<CodePlace> awaiters = task.awaiter_places();
    EXPECT_EQ(awaiters.size(), 2U);
    if (awaiters.size() != 2) co_return;
    EXPECT_EQ(awaiters[0].function, "skerry::task_info_test::wait_for");
    EXPECT_EQ(awaiters[1].function, "skerry::task_info_test::outer");
    EXPECT_TRUE(awaiters[1].file.ends_with("task_info_test.cc"));
    EXPECT_NE(task.text().find("skerry::task_info_test::outer at "), std::string::npos) << task.text();
  });
  EXPECT_TRUE(result);
}

TEST(TaskInfo, reports_mutex_holder_and_parent_task) {
  Mutex mutex;
  const Result<> result = run_on(2, [&]() -> Task<> {
    auto guard = co_await mutex.lock();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go_on(Runtime::current().worker(1), [&]() -> Task<> { auto mine = co_await mutex.lock(); });
      co_await until_waiting("mutex", 1);
      const std::vector<TaskInfo> tasks = co_await Runtime::current().tasks();
      const std::uint64_t self = internal::Fiber::current()->id();
      const TaskInfo waits = waiting_for(tasks, "mutex", "scope");
      EXPECT_EQ(waits.holder, self);
      EXPECT_EQ(waits.parent, self);
      EXPECT_NE(waits.waits_at, nullptr);
      guard.unlock();
    });
  });
  EXPECT_TRUE(result);
}

TEST(TaskInfo, distinguishes_wait_time_from_task_age) {
  Channel<int> channel(0);
  const Result<> result = run_on(1, [&]() -> Task<> {
    go(
        [](Channel<int> in) -> Task<> {
          while (co_await in.receive()) continue;
        },
        channel);
    co_await until_waiting("channel receive", 1);
    // Use the worker's own clock.
    const Worker& worker = *Worker::current();
    const auto start = worker.turn_time();
    while (worker.turn_time() - start < std::chrono::milliseconds(1)) co_await yield();
    co_await channel.send(1);
    co_await until_waiting("channel receive", 1);
    const TaskInfo task = waiting_for(co_await Runtime::current().tasks(), "channel receive", "go");
    channel.close();
    EXPECT_GE(task.age - task.in_state, std::chrono::milliseconds(1));
  });
  EXPECT_TRUE(result);
}

TEST(TaskInfo, lists_tasks_while_others_start_and_finish) {
  const Result<> result = run_on(3, []() -> Task<> {
    co_await with_scope([](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 3; ++i) {
        scope.go_on(Runtime::current().worker(i), []() -> Task<> {
          for (int n = 0; n < 200; ++n) {
            go([]() -> Task<> { co_await yield(); });
            if (n % 10 == 0) (void)co_await Runtime::current().tasks();
          }
        });
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
}

}  // namespace
}  // namespace skerry
