// SPDX-License-Identifier: Apache-2.0
//
// Finds the traces that a flow of events passed through. FlowTrace is a view of one such trace for building a lineage.
//
//   const std::vector<StoredTrace> traces = traces_of_flow(store, id);    // blocking; empty: there is no such trace
//   FlowTrace flow(traces.front());
//   if (flow.event(at)) cause = flow.handling_above(at);
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "platform/collector/traces/lineage/event_span.h"
#include "platform/collector/traces/store/stored_span.h"
#include "platform/collector/traces/store/trace_store.h"

namespace skerry::platform::collector {

/// Maximum number of additional traces looked up through handler span links. Loading stops once the traces total
/// max_spans_per_trace spans, or a quarter of a query's memory.
inline constexpr std::size_t kMaxLinkedTraces = 16;

/// Returns the trace and those transitively linked from its handler spans; empty if the trace is not found. Skips
/// linked traces that are not stored. If there are too many, one is marked as truncated.
std::vector<StoredTrace> traces_of_flow(const TraceStore& store, const telemetry::TraceId& id);

/// Spans are identified by their index in the trace.
class FlowTrace {
 public:
  static constexpr std::size_t kNone = ~std::size_t{0};

  /// `trace` must outlive it.
  explicit FlowTrace(const StoredTrace& trace);

  std::size_t size() const { return events_.size(); }
  const StoredSpan& span(std::size_t at) const { return trace_.spans[at]; }
  /// Returns nullopt if the span is unrelated to events.
  const std::optional<EventSpan>& event(std::size_t at) const { return events_[at]; }

  /// Returns the nearest ancestor span that handled an event, or kNone. Querying all spans takes linear time in
  /// total.
  std::size_t handling_above(std::size_t at);

 private:
  static constexpr std::size_t kUnknown = kNone - 1;

  std::size_t parent(std::size_t at) const;

  const StoredTrace& trace_;
  std::unordered_map<std::string_view, std::size_t> by_id_;
  std::vector<std::optional<EventSpan>> events_;
  /// Memoized handling_above() results for the spans it has visited.
  std::vector<std::size_t> above_;
};

}  // namespace skerry::platform::collector
