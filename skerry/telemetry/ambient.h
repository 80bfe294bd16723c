// SPDX-License-Identifier: Apache-2.0
//
// Access to the running task's Telemetry, current span and baggage. These values are part of the task's context, so
// they are inherited by everything that the task awaits, spawns or starts with `go`. On a thread that runs no task,
// they belong to the thread. Services rarely need this header: Span sets the current span, and Service attaches the
// Telemetry.
//
//   AttachTelemetry attached(telemetry);          // in main's task, or in a test
//   BaggageGuard tenant(current_baggage().with("tenant", "blue"));
#pragma once

#include <memory>
#include <utility>

#include "skerry/async/internal/context_values.h"
#include "skerry/telemetry/baggage.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::telemetry {

class Telemetry;

/// Returns the running task's Telemetry, or a no-op one if none is attached. Valid as long as the attached object.
Telemetry& current();

/// Returns the ids of the running task's current span; invalid ids outside any span. Valid until the span ends.
const SpanContext& current_span();

/// Returns the running task's baggage. Valid until the baggage is replaced.
const Baggage& current_baggage();

namespace internal {

/// The Telemetry of a task and the ids of its current span.
struct Trace {
  Telemetry* telemetry = nullptr;
  SpanContext span;
};

/// Holds the running task's Trace from enter() to leave(). Lives in a coroutine frame of the task or on the stack.
class TraceValue final : skerry::internal::ContextValue {
 public:
  explicit TraceValue(Telemetry& telemetry) : ContextValue(skerry::internal::ValueKind::kTrace, &trace) {
    trace.telemetry = &telemetry;
  }
  using ContextValue::enter;
  using ContextValue::leave;

  /// Must not change between enter() and leave().
  Trace trace;

 private:
  std::shared_ptr<const void> share() const override;
};

/// Returns the running task's Trace, or null.
const Trace* current_trace();

}  // namespace internal

/// Attaches `telemetry` to the running task for the lifetime of this guard. `telemetry` must outlive every task that is
/// started during that time.
class [[nodiscard]] AttachTelemetry {
 public:
  explicit AttachTelemetry(Telemetry& telemetry) : trace_(telemetry) { trace_.enter(); }

 private:
  internal::TraceValue trace_;
};

/// Sets the running task's baggage for the lifetime of this guard.
class [[nodiscard]] BaggageGuard final : skerry::internal::ContextValue {
 public:
  explicit BaggageGuard(Baggage baggage)
      : ContextValue(skerry::internal::ValueKind::kBaggage, &baggage_), baggage_(std::move(baggage)) {
    enter();
  }

 private:
  std::shared_ptr<const void> share() const override;
  const Baggage baggage_;
};

}  // namespace skerry::telemetry
