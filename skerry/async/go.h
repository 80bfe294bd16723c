// SPDX-License-Identifier: Apache-2.0
//
// go starts a detached task, for work that outlives the caller. Otherwise prefer with_scope (skerry/async/scope.h),
// which waits for its children and propagates their failures.
//
//   go([](Channel<int> out) -> Task<> { co_await out.send(1); }, channel);
#pragma once

#include <exception>
#include <utility>

#include "skerry/async/runtime.h"

namespace skerry {

namespace internal {
/// Reports the panic that ended the running task with its origin, and aborts unless it is a ValuePanic.
void detached_panic(const std::exception_ptr& panic);
/// Reports the error that ended the running task, which has no caller to receive it. Cancellation is not reported.
void detached_error(const Error& error);

template <class T>
struct DetachedEnd {
  void operator()(SpawnEnd<T> end) const noexcept {
    if (end.panic) return detached_panic(end.panic);
    if (!*end.result) detached_error(end.result->error());
  }
};

template <class F, class... Args>
void spawn_detached(Worker& worker, SpawnLabel label, F&& f, Args&&... args) {
  spawn_on(worker, nullptr, label, DetachedEnd<TaskValue<F, Args...>>(), std::forward<F>(f),
           std::forward<Args>(args)...);
}
}  // namespace internal

// These functions are never inlined: reports use their return address as the place where the task was spawned.

/// Runs f(args...), which returns a Task, as a detached task on this worker. The callable and its arguments are moved
/// or copied into the task, so the captures live as long as it does. The task inherits trace and baggage, but not
/// deadline or cancellation. An error is reported (RuntimeOptions::on_report); a panic aborts the process with a
/// report, as in Go. To restart the task instead, see skerry/resilience/supervised.h. Must be called from a task.
template <class F, class... Args>
  requires internal::TaskFunction<F, Args...>
[[gnu::noinline]] void go(F&& f, Args&&... args) {
  internal::spawn_detached(internal::spawning_worker(), {"go", __builtin_return_address(0)}, std::forward<F>(f),
                           std::forward<Args>(args)...);
}

/// `go` with a name for reports. The name must be a literal or outlive the task.
template <class F, class... Args>
  requires internal::TaskFunction<F, Args...>
[[gnu::noinline]] void go_named(const char* name, F&& f, Args&&... args) {
  internal::spawn_detached(internal::spawning_worker(), {name, __builtin_return_address(0)}, std::forward<F>(f),
                           std::forward<Args>(args)...);
}

/// `go` on the given worker. The arguments must be safe to move between threads.
template <class F, class... Args>
  requires internal::TaskFunction<F, Args...>
[[gnu::noinline]] void go_on(Worker& worker, const char* name, F&& f, Args&&... args) {
  internal::spawn_detached(worker, {name, __builtin_return_address(0)}, std::forward<F>(f),
                           std::forward<Args>(args)...);
}

/// `go` on the worker with the fewest live tasks.
template <class F, class... Args>
  requires internal::TaskFunction<F, Args...>
[[gnu::noinline]] void go_anywhere(F&& f, Args&&... args) {
  internal::spawn_detached(Runtime::current().least_loaded(), {"go_anywhere", __builtin_return_address(0)},
                           std::forward<F>(f), std::forward<Args>(args)...);
}

}  // namespace skerry
