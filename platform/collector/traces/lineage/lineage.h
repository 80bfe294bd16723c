// SPDX-License-Identifier: Apache-2.0
//
// Lineage is the causal graph of events, derived from a trace's spans: which events were published, which services
// handled them, and which events those handlers published. Pure.
//
//   const std::vector<StoredTrace> traces = traces_of_flow(store, id);       // flow_trace.h
//   const std::string json = lineage_json(lineage_of(traces));               // lineage_json.h
//
// An event's cause is the event that its spans name (event_span.h). If they name none, the cause is the event whose
// handler span is the nearest ancestor of the producer span.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/traces/lineage/event_span.h"
#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxLineageEvents = 2000;
/// The first ones are kept.
inline constexpr std::size_t kMaxHandlingsPerEvent = 100;
inline constexpr std::size_t kMaxHandlingErrorBytes = 1024;

enum class HandlingOutcome : std::uint8_t {
  kOk,
  kError,      ///< It failed, and no later attempt is known.
  kRetried,    ///< It failed, and the group has tried again.
  kDuplicate,  ///< It had been handled before.
  kStale,      ///< A later event of its aggregate had been handled before.
  kParked,     ///< It waits for an earlier event of its aggregate.
  kDead,       ///< It failed, and became a dead letter.
};
/// "ok", "error", "retried", "duplicate", "stale", "parked", "dead".
std::string_view handling_outcome_name(HandlingOutcome outcome);

/// One attempt by one group. Here and below, times are Unix nanoseconds and durations are nanoseconds.
struct EventHandling {
  std::string service;
  std::string group;
  /// service.instance.id, or empty.
  std::string instance;
  telemetry::TraceId trace_id;
  telemetry::SpanId span_id;
  std::uint64_t started_at = 0;
  std::uint64_t duration = 0;
  HandlingOutcome outcome = HandlingOutcome::kOk;
  /// 1-based. Taken from the span, or else from the position among the group's attempts.
  std::uint32_t attempt = 0;
  /// The failure reason, truncated to kMaxHandlingErrorBytes.
  std::string error;
};

/// The span in which an event was published.
struct EventPublication {
  std::string service;
  std::uint64_t at = 0;
  telemetry::TraceId trace_id;
  telemetry::SpanId span_id;
};

struct LineageEvent {
  EventKey key;
  std::string type;
  std::string topic;
  std::string record_key;
  std::string correlation_id;
  /// Empty if the cause is unknown. May refer to an event outside this lineage.
  std::string causation_id;
  /// nullopt where only handlers were seen.
  std::optional<EventPublication> published;
  /// The publish or its enclosing attempt failed and no handler was seen, so the event was most likely rolled
  /// back.
  bool abandoned = false;
  /// Sorted by start time.
  std::vector<EventHandling> handled;

  /// When it was published; where that was not seen, when it was first handled.
  std::uint64_t at() const { return published ? published->at : handled.front().started_at; }
};

/// `from` and `to` are event indices.
struct LineageEdge {
  std::size_t from = 0;
  std::size_t to = 0;
  /// From LineageEvent::at() of the cause to that of the effect.
  std::uint64_t latency = 0;
};

struct Lineage {
  /// The requested trace.
  telemetry::TraceId trace_id;
  /// By at(), then key.
  std::vector<LineageEvent> events;
  /// By `to`; an event has at most one cause.
  std::vector<LineageEdge> edges;
  /// True if a limit was exceeded.
  bool truncated = false;
};

/// Precondition: `traces` is not empty and starts with the requested trace.
Lineage lineage_of(const std::vector<StoredTrace>& traces);

}  // namespace skerry::platform::collector
