// SPDX-License-Identifier: Apache-2.0
//
// SpanData and LogRecord are a finished span and a log line, ready for export. Both are plain values that follow
// OpenTelemetry's data model; the exporter (skerry/otlp) converts them to OTLP.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "skerry/telemetry/attribute.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::telemetry {

/// Wall-clock time in nanoseconds since the Unix epoch, as in OTLP.
using WallTime = std::chrono::sys_time<std::chrono::nanoseconds>;

/// Limits per span. Excess items are dropped and counted. The counts are OpenTelemetry's defaults.
inline constexpr std::size_t kMaxSpanAttributes = 128;
inline constexpr std::size_t kMaxSpanEvents = 128;
inline constexpr std::size_t kMaxSpanLinks = 128;
inline constexpr std::size_t kMaxSpanNameBytes = 1024;

/// The values match opentelemetry.proto.trace.v1.Span.SpanKind.
enum class SpanKind : std::uint8_t { kInternal = 1, kServer = 2, kClient = 3, kProducer = 4, kConsumer = 5 };

/// The values match opentelemetry.proto.trace.v1.Status.StatusCode.
enum class SpanStatusCode : std::uint8_t { kUnset = 0, kOk = 1, kError = 2 };

struct SpanStatus {
  SpanStatusCode code = SpanStatusCode::kUnset;
  std::string message;
};

struct SpanEvent {
  WallTime time;
  std::string name;
  std::vector<Attribute> attributes;
};

struct SpanData {
  SpanContext context;
  /// Zero for the root of a trace.
  SpanId parent_id;
  /// Whether the parent is in another process.
  bool parent_remote = false;
  std::string name;
  SpanKind kind = SpanKind::kInternal;
  WallTime start;
  WallTime end;
  SpanStatus status;
  std::vector<Attribute> attributes;
  std::vector<SpanEvent> events;
  /// Spans in other traces that caused this span, such as those of the events in a batch.
  std::vector<SpanContext> links;
  std::uint32_t dropped_attributes = 0;
  std::uint32_t dropped_events = 0;
  std::uint32_t dropped_links = 0;
};

/// In order of increasing severity.
enum class LogLevel : std::uint8_t { kTrace, kDebug, kInfo, kWarning, kError, kOff };

struct LogRecord {
  WallTime time;
  LogLevel level = LogLevel::kInfo;
  std::string message;
  std::vector<Attribute> attributes;
  /// Zero outside of any span.
  TraceId trace_id;
  SpanId span_id;
  TraceFlags flags;
};

/// Estimates the memory use, for the byte limits of the export queues.
std::size_t memory_bytes(const SpanData& span);
std::size_t memory_bytes(const LogRecord& record);

}  // namespace skerry::telemetry
