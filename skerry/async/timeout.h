// SPDX-License-Identifier: Apache-2.0
//
// Timeouts, deadlines and shielding for a task or any other awaitable. There is no context parameter: deadline and
// cancellation belong to the running task and apply to everything it awaits.
//
//   User user = co_await with_timeout(200ms, users.GetUser(request));
//   Result<> signalled = co_await with_timeout(1s, event.wait()).result();
//
// These functions never abandon the inner task: they cancel it and wait until it has ended.
#pragma once

#include <chrono>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/internal/awaitable.h"
#include "skerry/async/internal/lifetime.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/task.h"

namespace skerry {

namespace internal {

/// A cancellation context of the running fiber, with a timer for its deadline. Lives in the wrapper's frame.
class CancelGuard : public CancelNode {
 public:
  CancelGuard(Link link, Deadline deadline);
  ~CancelGuard();
  /// Restores the outer context.
  void leave();

 private:
  struct Timer : TimerNode {
    CancelGuard* guard;
  };
  Timer timer_;
};

/// Ends the awaiting task if it is cancelled; otherwise does nothing.
struct EndIfCancelled {
  using WakesFiber = void;
  bool await_ready() const noexcept { return !Fiber::current()->cancelled(); }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) const noexcept {
    return end_cancelled(&frame.promise());
  }
  void await_resume() const noexcept {}
};

template <class T>
Task<T> run_guarded(CancelGuard::Link link, Deadline deadline, Task<T> task) {
  CancelGuard guard(link, deadline);
  Outcome<T> outcome = co_await at_boundary(std::move(task));
  guard.leave();
  // Outer cancellation propagates through this frame. Only the guard's own becomes an error that the caller can handle.
  if (outcome.by_cancellation && link == CancelGuard::Link::kInherit) co_await EndIfCancelled();
  if constexpr (std::is_void_v<T>) {
    co_await std::move(outcome.result);
  } else {
    co_return co_await std::move(outcome.result);
  }
}

}  // namespace internal

/// Runs the task with a deadline `limit` after this call, or the enclosing deadline if that is earlier. At the
/// deadline, cancels the task, waits for it and fails with DEADLINE_EXCEEDED. With a zero or negative limit, the task
/// starts cancelled and runs until its first wait.
template <class T>
Task<T> with_timeout(std::chrono::nanoseconds limit, Task<T> task) {
  return internal::run_guarded(internal::CancelGuard::Link::kInherit, internal::deadline_after(limit), std::move(task));
}

/// Like with_timeout, with an absolute deadline.
template <class T>
Task<T> with_deadline(std::chrono::steady_clock::time_point deadline, Task<T> task) {
  return internal::run_guarded(internal::CancelGuard::Link::kInherit, deadline, std::move(task));
}

/// Runs the task for at most `limit`, ignoring the caller's cancellation and deadline. Use it for clean-up and
/// compensation that must run even if the caller was cancelled; see also skerry/async/finally.h.
template <class T>
Task<T> shielded(std::chrono::nanoseconds limit, Task<T> task) {
  return internal::run_guarded(internal::CancelGuard::Link::kShield, internal::deadline_after(limit), std::move(task));
}

/// Runs the task with the trace, baggage and deadline of a captured context. An earlier enclosing deadline and the
/// caller's cancellation still apply.
template <class T>
Task<T> with_context(Context context, Task<T> task) {
  const internal::ReplacedValues values(context.values());
  auto guarded = internal::run_guarded(internal::CancelGuard::Link::kInherit, context.deadline(), std::move(task));
  if constexpr (std::is_void_v<T>) {
    co_await std::move(guarded);
  } else {
    co_return co_await std::move(guarded);
  }
}

// Overloads for any other awaitable. They return Task<T> if awaiting it returns T or Result<T>. The task owns a movable
// awaitable, which includes every wait in skerry/async; the event, lock or channel itself must outlive the task. An
// immovable awaitable is held by reference: await the task in the same expression, or keep the awaitable alive.
template <internal::Movable A>
auto with_timeout(std::chrono::nanoseconds limit, A awaitable) {
  return with_timeout(limit, internal::as_task(std::move(awaitable)));
}
template <internal::Immovable A>
auto with_timeout(std::chrono::nanoseconds limit, A&& awaitable SKERRY_LIFETIME_BOUND) {
  return with_timeout(limit, internal::as_task(std::forward<A>(awaitable)));
}

template <internal::Movable A>
auto with_deadline(std::chrono::steady_clock::time_point deadline, A awaitable) {
  return with_deadline(deadline, internal::as_task(std::move(awaitable)));
}
template <internal::Immovable A>
auto with_deadline(std::chrono::steady_clock::time_point deadline, A&& awaitable SKERRY_LIFETIME_BOUND) {
  return with_deadline(deadline, internal::as_task(std::forward<A>(awaitable)));
}

template <internal::Movable A>
auto shielded(std::chrono::nanoseconds limit, A awaitable) {
  return shielded(limit, internal::as_task(std::move(awaitable)));
}
template <internal::Immovable A>
auto shielded(std::chrono::nanoseconds limit, A&& awaitable SKERRY_LIFETIME_BOUND) {
  return shielded(limit, internal::as_task(std::forward<A>(awaitable)));
}

template <internal::Movable A>
auto with_context(Context context, A awaitable) {
  return with_context(std::move(context), internal::as_task(std::move(awaitable)));
}
template <internal::Immovable A>
auto with_context(Context context, A&& awaitable SKERRY_LIFETIME_BOUND) {
  return with_context(std::move(context), internal::as_task(std::forward<A>(awaitable)));
}

}  // namespace skerry
