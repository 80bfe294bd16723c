// SPDX-License-Identifier: Apache-2.0
//
// finally runs asynchronous clean-up however a task ends: with a value, an error, a panic, by cancellation or at its
// deadline. A destructor cannot await, and the code after a failed or cancelled co_await does not run.
//
//   Report report = co_await finally(build_report(lease), [&] { return release(lease); });
//
// Clean-up that takes a bool is told whether the body succeeded:
//
//   co_await finally(upload(file), [&](bool succeeded) { return succeeded ? publish(file) : discard(file); });
//
// For an object with a `Task<> close()` member, `with` (skerry/async/with.h) is shorter.
#pragma once

#include <chrono>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/async/timeout.h"

namespace skerry {

struct FinallyOptions {
  /// The clean-up is cancelled after this time, and fails with DEADLINE_EXCEEDED.
  std::chrono::nanoseconds timeout = std::chrono::seconds(10);
  /// If true and the caller has been cancelled by the time the clean-up ends, the cancellation replaces every other
  /// outcome, including a value or a panic. By default, a body that ran to completion keeps its outcome.
  bool prefer_cancellation = false;
};

namespace internal {

template <class T, class Body, class Cleanup>
Task<T> run_finally(Body body, Cleanup cleanup, FinallyOptions options) {
  std::optional<Outcome<T>> outcome;
  std::exception_ptr panic;
  try {
    Outcome<T> ended = co_await at_boundary(body());
    outcome.emplace(std::move(ended));
  } catch (...) {
    panic = std::current_exception();
  }
  Result<> cleaned;
  try {
    if constexpr (std::is_invocable_v<Cleanup&>) {
      cleaned = co_await shielded(options.timeout, cleanup()).result();
    } else {
      cleaned = co_await shielded(options.timeout, cleanup(outcome && outcome->result)).result();
    }
  } catch (...) {
    if (!panic) panic = std::current_exception();
  }
  if (options.prefer_cancellation) co_await EndIfCancelled();
  if (!outcome || panic) std::rethrow_exception(panic);
  if (outcome->by_cancellation) co_await EndIfCancelled();
  if (outcome->result) co_await std::move(cleaned);
  co_return co_await std::move(outcome->result);
}

}  // namespace internal

/// Returns a task that runs `body`, destroys its frame and then runs `cleanup` once. `body` is a Task<T>, or a function
/// without parameters that returns one. `cleanup` is a function that returns Task<>; it is shielded from the caller's
/// cancellation and deadline. The task owns both, so they may be capturing lambdas. Neither runs unless it is awaited.
///
/// The outcome is the first of these that applies: the body's panic, the clean-up's panic, the cancellation that ended
/// the body, the body's error, the clean-up's error, the body's value.
template <class Body, class Cleanup>
auto finally(Body body, Cleanup cleanup, FinallyOptions options = {}) {
  if constexpr (!std::is_invocable_r_v<Task<>, Cleanup&> && !std::is_invocable_r_v<Task<>, Cleanup&, bool>) {
    static_assert(false, "finally: the clean-up must be a function that takes () or (bool) and returns Task<>");
    return internal::rejected_task();
  } else if constexpr (internal::kIsTask<Body>) {
    return finally([task = std::move(body)]() mutable { return std::move(task); }, std::move(cleanup), options);
  } else if constexpr (requires { requires internal::kIsTask<decltype(body())>; }) {
    return internal::run_finally<typename decltype(body())::value_type>(std::move(body), std::move(cleanup), options);
  } else {
    static_assert(false, "finally: the body must be a Task, or a function without parameters that returns one");
    return internal::rejected_task();
  }
}

}  // namespace skerry
