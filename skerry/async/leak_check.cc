// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/leak_check.h"

#include <algorithm>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

// A detached task that was asked to stop may need a moment to finish.
constexpr auto kLeakGrace = 1s;

}  // namespace

Task<> expect_no_other_tasks() {
  Runtime& runtime = Runtime::current();
  const auto deadline = deadline_after(kLeakGrace);
  while (runtime.live_fibers() > 1 && steady_now() < deadline) co_await sleep(1ms);
  if (runtime.live_fibers() <= 1) co_return;
  std::vector<TaskInfo> tasks = co_await runtime.tasks();
  std::erase_if(tasks, [](const TaskInfo& task) { return task.id == Fiber::current()->id(); });
  if (!tasks.empty()) {
    co_await Error::failed_precondition("{} task(s) still running after the main task ended:\n{}", tasks.size(),
                                        tasks_text(tasks));
  }
}

}  // namespace skerry::internal
