// SPDX-License-Identifier: Apache-2.0
//
// race runs several tasks concurrently and returns the outcome of the first to finish, whether a value or an error.
//
//   Page page = co_await race(fetch(mirror_a), fetch(mirror_b));
//
// The other tasks are cancelled and awaited, so none outlives the race; their values and errors are discarded. A panic
// in any task, even a loser, is rethrown. The tasks run on this worker. The caller's cancellation and deadline apply to
// all of them, and end the caller even if there is already a winner.
#pragma once

#include <concepts>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/async/internal/awaitable.h"
#include "skerry/async/panic.h"
#include "skerry/async/scope.h"

namespace skerry {

namespace internal {

template <class T>
SKERRY_COPIES_ARGUMENTS Task<T> as_racer(Task<T> task) {
  return task;
}
template <class A>
SKERRY_COPIES_ARGUMENTS auto as_racer(A wait) {
  return as_task(std::move(wait));
}

}  // namespace internal

/// Returns the outcome of the first task to finish. Panics if `tasks` is empty.
template <class T>
Task<T> race(std::vector<Task<T>> tasks) {
  if (tasks.empty()) panic("race requires at least one task");
  std::optional<Result<T>> winner;
  std::exception_ptr panicked;
  // The scope's error is only the losers' cancellation. The caller's own cancellation still ends this task.
  (void)co_await with_scope([&](Scope& scope) -> Task<> {
    for (Task<T>& task : tasks) {
      scope.go(
          [&winner, &panicked, &scope](Task<T> racer) -> Task<> {
            try {
              Result<T> ended = co_await racer.result();
              if (winner) co_return;
              winner.emplace(std::move(ended));
              scope.cancel();
            } catch (...) {
              // The scope keeps only its first failure, which may be a loser's cancellation.
              panicked = std::current_exception();
              throw;
            }
          },
          std::move(task));
    }
    co_return;
  }).result();
  if (panicked) std::rethrow_exception(panicked);
  if constexpr (std::is_void_v<T>) {
    co_await std::move(*winner);
  } else {
    co_return co_await std::move(*winner);
  }
}

/// `race` for tasks passed as separate arguments.
template <class T, std::same_as<T>... Others>
Task<T> race(Task<T> first, Task<Others>... others) {
  std::vector<Task<T>> tasks;
  tasks.reserve(1 + sizeof...(others));
  tasks.push_back(std::move(first));
  (tasks.push_back(std::move(others)), ...);
  return race(std::move(tasks));
}

/// `race` for tasks mixed with waits of the same result type, such as `stopped.wait()`. The event, lock or channel of a
/// wait must outlive the race.
template <internal::Movable... A>
  requires(requires(A racer) { racer.await_ready(); } || ...)
SKERRY_COPIES_ARGUMENTS auto race(A... racers) {
  return race(internal::as_racer(std::move(racers))...);
}

}  // namespace skerry
