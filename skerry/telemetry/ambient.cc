// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/ambient.h"

#include "skerry/async/internal/recycled.h"
#include "skerry/async/internal/request_label.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::telemetry {

using skerry::internal::ValueKind;

namespace internal {

static_assert(offsetof(Trace, span.trace_id) == skerry::internal::kTraceIdOffset, "crash reports read the id there");

std::shared_ptr<const void> TraceValue::share() const { return skerry::internal::make_recycled<Trace>(trace); }

const Trace* current_trace() {
  return static_cast<const Trace*>(skerry::internal::current_values().find(ValueKind::kTrace));
}

}  // namespace internal

std::shared_ptr<const void> BaggageGuard::share() const { return skerry::internal::make_recycled<Baggage>(baggage_); }

Telemetry& current() {
  const internal::Trace* trace = internal::current_trace();
  return trace == nullptr ? Telemetry::none() : *trace->telemetry;
}

const SpanContext& current_span() {
  static const SpanContext kNone;
  const internal::Trace* trace = internal::current_trace();
  return trace == nullptr ? kNone : trace->span;
}

const Baggage& current_baggage() {
  static const Baggage kNone;
  const void* baggage = skerry::internal::current_values().find(ValueKind::kBaggage);
  return baggage == nullptr ? kNone : *static_cast<const Baggage*>(baggage);
}

}  // namespace skerry::telemetry
