// SPDX-License-Identifier: Apache-2.0
//
// SpanContext is the part of a span that is propagated between processes: the ids, the sampling decision, and other
// vendors' `tracestate`. This header parses and formats it as W3C Trace Context (level 1:
// https://www.w3.org/TR/trace-context/, level 2: https://www.w3.org/TR/trace-context-2/).
//
//   std::optional<SpanContext> parent = parse_trace_headers(traceparent, tracestate);
//   char buffer[kTraceparentBytes];
//   std::string_view outgoing = write_traceparent(context, buffer);
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/telemetry/trace_id.h"

namespace skerry::telemetry {

/// The flags byte of `traceparent`.
struct TraceFlags {
  static constexpr std::uint8_t kSampled = 0x01;
  /// Level 2: the trace id is random. Propagated if received, but never set by Skerry, because some level 1
  /// implementations reject every flag except kSampled.
  static constexpr std::uint8_t kRandom = 0x02;

  std::uint8_t bits = 0;

  bool sampled() const { return (bits & kSampled) != 0; }
  friend bool operator==(const TraceFlags&, const TraceFlags&) = default;
};

/// Limits of `tracestate`; the member count comes from the specification. A header that exceeds them is dropped whole.
inline constexpr std::size_t kMaxTraceStateMembers = 32;
inline constexpr std::size_t kMaxTraceStateBytes = 8192;

/// The `tracestate` header: vendor data of the tracing systems that a request has passed through. Propagated unchanged.
/// An empty state allocates nothing, and copies share the text.
class TraceState {
 public:
  TraceState() = default;

  /// Parses the header; join repeated headers with commas first. Returns nullopt if the header is malformed, has a
  /// duplicate key or exceeds a limit: W3C Trace Context section 3.3.1 then discards the whole header.
  static std::optional<TraceState> parse(std::string_view header);

  /// The header value, without empty members or whitespace around members. Valid as long as this object.
  std::string_view header() const { return text_ == nullptr ? std::string_view() : std::string_view(*text_); }
  bool empty() const { return text_ == nullptr; }
  /// Returns the value of `key`, or nullopt. Valid as long as this object.
  std::optional<std::string_view> find(std::string_view key) const;

  friend bool operator==(const TraceState& a, const TraceState& b) { return a.header() == b.header(); }

 private:
  std::shared_ptr<const std::string> text_;
};

struct SpanContext {
  TraceId trace_id;
  SpanId span_id;
  TraceFlags flags;
  /// Whether the context was received from another process.
  bool remote = false;
  TraceState state;

  /// Whether both ids are set.
  bool valid() const { return trace_id.valid() && span_id.valid(); }
  bool sampled() const { return flags.sampled(); }
  friend bool operator==(const SpanContext&, const SpanContext&) = default;
};

/// The length of a version 00 `traceparent`.
inline constexpr std::size_t kTraceparentBytes = 55;

/// Parses `traceparent` (W3C Trace Context section 3.2) into a remote context. Returns nullopt for a malformed header,
/// including version ff, upper-case hex digits, all-zero ids, and data after the flags in version 00. For a later
/// version, reads the known fields, as the specification requires.
std::optional<SpanContext> parse_traceparent(std::string_view header);

/// Parses both headers. An invalid `tracestate` is ignored. Returns nullopt if `traceparent` is invalid.
std::optional<SpanContext> parse_trace_headers(std::string_view traceparent, std::string_view tracestate);

/// Writes a version 00 `traceparent` into `buffer` and returns a view of it. Precondition: context.valid().
std::string_view write_traceparent(const SpanContext& context, char (&buffer)[kTraceparentBytes]);
/// Like write_traceparent, but returns a string.
std::string format_traceparent(const SpanContext& context);

}  // namespace skerry::telemetry
