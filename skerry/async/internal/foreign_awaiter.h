// SPDX-License-Identifier: Apache-2.0
//
// Lets a task await the awaiter of another library, which may resume it on any thread. The awaiter gets the handle of a
// relay instead of the task's own, and the relay wakes the task on its worker.
#pragma once

#include <coroutine>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/promise.h"

namespace skerry::internal {

class Fiber;
class Wait;

/// Suspends through the runtime. An awaiter without one of these bases says so with a member type `WakesFiber`.
template <class A>
concept OwnAwaiter =
    std::is_base_of_v<Wait, A> || std::is_base_of_v<Continuation, A> || requires { typename A::WakesFiber; };

/// A template may look at the promise or pass the handle to one of Skerry's awaiters, so it needs the task's own.
template <class A>
concept TakesAnyHandle = std::is_invocable_v<decltype(&A::await_suspend), A&, std::coroutine_handle<>>;

/// One wait, which cannot be cancelled.
class ForeignWait {
 public:
  ForeignWait() = default;
  /// Only before the wait.
  ForeignWait(ForeignWait&&) noexcept {}
  ~ForeignWait() {
    if (relay_) end();
  }

  /// Returns the relay, which any thread may resume once.
  std::coroutine_handle<> begin(PromiseBase* frame);
  /// Begins a wait without a relay.
  void note_task();
  /// Aborts unless the runtime has resumed the task.
  void end();

 private:
  std::coroutine_handle<> relay_;
  Fiber* fiber_ = nullptr;
};

template <class A>
class ForeignAwaiter {
 public:
  explicit ForeignAwaiter(A& awaiter) noexcept : awaiter_(awaiter) {}

  bool await_ready() { return static_cast<bool>(awaiter_.await_ready()); }
  template <class P>
  auto await_suspend(std::coroutine_handle<P> frame) {
    if constexpr (!TakesAnyHandle<A>) {
      wait_.note_task();
      return awaiter_.await_suspend(frame);
    } else if constexpr (std::is_class_v<decltype(awaiter_.await_suspend(frame))>) {
      awaiter_.await_suspend(wait_.begin(&frame.promise())).resume();
    } else {
      return awaiter_.await_suspend(wait_.begin(&frame.promise()));
    }
  }
  decltype(auto) await_resume() {
    wait_.end();
    return awaiter_.await_resume();
  }

 private:
  A& awaiter_;
  ForeignWait wait_;
};

}  // namespace skerry::internal
