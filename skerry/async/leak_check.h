// SPDX-License-Identifier: Apache-2.0
//
// run_without_leaks runs a task in a test and checks that it leaves no other task behind.
//
//   Result<> ended = run_without_leaks([]() -> Task<> { co_await pipeline(); });
//   EXPECT_TRUE(ended) << ended.error().message();
//
// If a detached task outlives it, the error lists the remaining tasks and where they wait. A deadlock aborts the test
// with a report instead of hanging.
#pragma once

#include <utility>

#include "skerry/async/runtime.h"

namespace skerry {

namespace internal {

/// Waits briefly for all other tasks to end. Fails with FAILED_PRECONDITION and a list of those that remain.
Task<> expect_no_other_tasks();

template <class F>
Task<TaskValue<F>> without_leaks(F f) {
  if constexpr (std::is_void_v<TaskValue<F>>) {
    co_await f();
    co_await expect_no_other_tasks();
  } else {
    TaskValue<F> value = co_await f();
    co_await expect_no_other_tasks();
    co_return value;
  }
}

}  // namespace internal

/// Runs f, which returns a Task, on a new runtime. Fails with the task's error, or with FAILED_PRECONDITION if other
/// tasks are still alive one second after it succeeded.
template <class F>
auto run_without_leaks(F f, RuntimeOptions options = {}) -> Result<internal::TaskValue<F>> {
  options.on_deadlock = OnDeadlock::kAbort;
  Runtime runtime(std::move(options));
  return runtime.run([&f] { return internal::without_leaks(std::move(f)); });
}

}  // namespace skerry
