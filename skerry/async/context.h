// SPDX-License-Identifier: Apache-2.0
//
// Context: what belongs to the running task and travels by itself to what it awaits, spawns in a scope and calls over
// the network: deadline, cancellation, trace, baggage. `go` keeps trace and baggage and drops the rest. A context does
// not travel through a channel; where that is meant, capture it, send it along and use with_context
// (skerry/async/timeout.h).
#pragma once

#include <chrono>
#include <optional>

#include "skerry/async/internal/context_values.h"
#include "skerry/async/internal/fiber.h"

namespace skerry {

/// A copy of the travelling values at one moment. Cheap to copy; may be used on any worker and after the task has
/// ended.
class Context {
 public:
  /// The running task's. Outside of tasks: empty, without a deadline.
  static Context capture();

  std::chrono::steady_clock::time_point deadline() const { return deadline_; }
  const internal::SharedValues& values() const { return values_; }

 private:
  internal::SharedValues values_;
  std::chrono::steady_clock::time_point deadline_ = internal::kNoDeadline;
};

/// The time left until the running task's deadline (zero or less when it has passed); nullopt without one.
std::optional<std::chrono::nanoseconds> time_left();

/// True when the running task is cancelled: for long computations that want to stop early. Waiting operations end by
/// themselves.
bool is_cancelled();

namespace internal {

/// Ends a frame with the cancellation of the running task.
std::coroutine_handle<> end_cancelled(PromiseBase* promise) noexcept;

}  // namespace internal

}  // namespace skerry
