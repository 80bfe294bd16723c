// SPDX-License-Identifier: Apache-2.0
//
// Wraps an awaiter, such as event.wait(), in a Task, so that with_timeout and its relatives can accept both.
#pragma once

#include <type_traits>
#include <utility>

#include "skerry/async/task.h"

namespace skerry::internal {

/// An argument that the wrapping task takes over. All of Skerry's waits can be moved until they are awaited.
template <class A>
concept Movable = std::is_move_constructible_v<std::remove_cvref_t<A>>;
/// An argument that the wrapping task can only refer to.
template <class A>
concept Immovable = !Movable<A>;

template <class A>
inline constexpr bool kIsTaskResult = false;
template <class T>
inline constexpr bool kIsTaskResult<TaskAwaiter<T, Delivery::kResult>> = true;

template <class A>
using Resumed = std::remove_cvref_t<decltype(std::declval<A&>().await_resume())>;

template <class T, class A>
Task<T> await_in_task(A awaiter) {
  if constexpr (kIsResult<Resumed<A>>) {
    Result<T> result = co_await awaiter;
    co_return co_await std::move(result);
  } else {
    co_return co_await awaiter;
  }
}

/// Never defined. Returned after a failed static_assert, so that its message is the only error.
Task<> rejected_task();

/// The task owns a movable awaiter and refers to an immovable one. One that returns Result<T> becomes a Task<T>.
template <class A>
SKERRY_COPIES_ARGUMENTS auto as_task(A&& awaiter) {
  if constexpr (!requires { awaiter.await_ready(); }) {
    static_assert(false, "expected a Task or another awaitable, such as event.wait() or channel.receive()");
    return rejected_task();
  } else if constexpr (kIsTaskResult<std::remove_cvref_t<A>>) {
    static_assert(false, "call .result() on the outer task: with_timeout(1s, task).result()");
    return rejected_task();
  } else if constexpr (Immovable<A> && !std::is_lvalue_reference_v<A>) {
    return as_task(awaiter);
  } else if constexpr (kIsResult<Resumed<A>>) {
    return await_in_task<typename Resumed<A>::value_type, A>(std::forward<A>(awaiter));
  } else {
    return await_in_task<Resumed<A>, A>(std::forward<A>(awaiter));
  }
}

}  // namespace skerry::internal
