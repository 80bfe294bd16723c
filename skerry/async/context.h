// SPDX-License-Identifier: Apache-2.0
//
// The context of a task is its deadline, cancellation, trace and baggage. It propagates automatically to awaited tasks,
// to the children of a scope and to network calls. `go` keeps only the trace and baggage. A context does not propagate
// through a channel: capture it, send it with the value and apply it with with_context (skerry/async/timeout.h).
#pragma once

#include <chrono>
#include <optional>

#include "skerry/async/internal/context_values.h"
#include "skerry/async/internal/fiber.h"

namespace skerry {

/// A snapshot of a task's context. Cheap to copy; usable on any worker, even after the task has ended.
class Context {
 public:
  /// Returns the running task's context. Outside a task, returns an empty context without a deadline.
  static Context capture();

  std::chrono::steady_clock::time_point deadline() const { return deadline_; }
  const internal::SharedValues& values() const { return values_; }

 private:
  internal::SharedValues values_;
  std::chrono::steady_clock::time_point deadline_ = internal::kNoDeadline;
};

/// Returns the time until the running task's deadline (zero or negative once it has passed), or nullopt if it has none.
std::optional<std::chrono::nanoseconds> time_left();

/// Returns true if the running task is cancelled. Use it to stop a long computation early; operations that wait react
/// to cancellation automatically.
bool is_cancelled();

namespace internal {

/// Ends a frame with the cancellation of the running task.
std::coroutine_handle<> end_cancelled(PromiseBase* promise) noexcept;

}  // namespace internal

}  // namespace skerry
