// SPDX-License-Identifier: Apache-2.0
//
// What belongs to the running task: its Telemetry, its current span and its baggage. They are values of the task's
// context, so they pass to what the task awaits, spawns and starts with `go`; on a thread that runs no task they belong
// to the thread. Services rarely need this header: Span sets the current span, Service attaches the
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

/// The running task's Telemetry; where none was attached, one that does nothing. Valid as long as the attached one.
Telemetry& current();

/// The ids of the running task's current span; invalid outside of any span. Valid until the span ends.
const SpanContext& current_span();

/// The running task's baggage. Valid until it is replaced.
const Baggage& current_baggage();

namespace internal {

/// The Telemetry of a task and the ids of its current span.
struct Trace {
  Telemetry* telemetry = nullptr;
  SpanContext span;
};

/// The running task's Trace from enter() to leave(). Lives in a frame of the task or on a stack.
class TraceValue final : skerry::internal::ContextValue {
 public:
  explicit TraceValue(Telemetry& telemetry) : ContextValue(skerry::internal::ValueKind::kTrace, &trace) {
    trace.telemetry = &telemetry;
  }
  using ContextValue::enter;
  using ContextValue::leave;

  /// Does not change while it is in force.
  Trace trace;

 private:
  std::shared_ptr<const void> share() const override;
};

/// The running task's, or null.
const Trace* current_trace();

}  // namespace internal

/// Makes `telemetry` the running task's for the life of the guard. The telemetry must outlive every task started
/// meanwhile.
class [[nodiscard]] AttachTelemetry {
 public:
  explicit AttachTelemetry(Telemetry& telemetry) : trace_(telemetry) { trace_.enter(); }

 private:
  internal::TraceValue trace_;
};

/// Makes `baggage` the running task's for the life of the guard.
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
