// SPDX-License-Identifier: Apache-2.0
//
// CloudEvent is an event in transit: a protobuf message or JSON with CloudEvents 1.0 attributes, causation ids, the
// aggregate's version and the publishing span. The attributes travel as Kafka headers (the binary mode of the
// CloudEvents Kafka binding), so any client can read and write them:
//
//   ce_specversion           1.0
//   ce_id, ce_source         together identify the event, and are used to drop duplicates
//   ce_type                  the protobuf message's full name, or the struct's name
//   ce_time                  RFC 3339, in UTC
//   ce_subject               the aggregate's id
//   ce_sequence              the aggregate's version, starting at 1 and padded with zeros to 19 digits
//   ce_correlationid         identifies the whole flow
//   ce_causationid           the id of the event that caused this one
//   content-type             application/protobuf or application/json
//   traceparent, tracestate  the publishing span
//
// The three extensions (sequence, correlationid, causationid) are also accepted without the prefix. Does no I/O.
// https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/bindings/kafka-protocol-binding.md
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/kafka/record.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::events {

/// Wall-clock time, as in the CloudEvents `time` attribute and Kafka timestamps.
using Time = std::chrono::sys_time<std::chrono::nanoseconds>;

/// The maximum size of one attribute, enforced when writing and when reading.
inline constexpr std::size_t kMaxAttributeBytes = 1024;

/// The encoding of an event's data.
enum class DataFormat : std::uint8_t { kProtobuf, kJson };

struct CloudEvent {
  std::string id;
  /// The name of the publishing service. The pair of source and id is unique.
  std::string source;
  /// The type of `data`; see event_type() in skerry/events/publish.h.
  std::string type;
  std::optional<Time> time;
  /// The id of the aggregate that the event is about. May be empty.
  std::string subject;
  /// The aggregate's version after this event. Starts at 1 for each source and subject, and increases by 1.
  std::optional<std::int64_t> sequence;
  /// The id of the first event in this event's flow. May be empty.
  std::string correlation_id;
  /// The id of the event whose handler published this one. Empty for the first event of a flow.
  std::string causation_id;
  /// The publishing span. Invalid if there was none.
  telemetry::SpanContext trace;
  std::string data;
  DataFormat format = DataFormat::kProtobuf;

  friend bool operator==(const CloudEvent&, const CloudEvent&) = default;
};

/// The values of `content-type`.
inline constexpr std::string_view kProtobufContentType = "application/protobuf";
inline constexpr std::string_view kJsonContentType = "application/json";

/// Checks that the event can be encoded and decoded. Fails with INVALID_ARGUMENT, naming the attribute, if the id,
/// source or type is empty, if an attribute is too long, is invalid UTF-8 or has control characters, or if the sequence
/// is less than 1.
Result<> check(const CloudEvent& event);

/// Returns the headers that carry the event's attributes. Precondition: check(event) succeeds.
std::vector<kafka::Header> encode_headers(const CloudEvent& event);

/// Decodes an event from a record's headers and value. Fails with INVALID_ARGUMENT, naming the header, for a missing or
/// duplicate header, a value that check() rejects, a specversion other than 1.0, a content type that is neither
/// protobuf nor JSON (the default), or an invalid RFC 3339 time. Ignores unknown headers, a sequence that is not a
/// positive integer and, as W3C Trace Context requires, a malformed traceparent.
Result<CloudEvent> decode_event(const std::vector<kafka::Header>& headers, std::string data);

/// Formats a time as "2026-01-02T03:04:05.678901234Z", with only as many fractional digits as needed.
std::string format_time(Time time);
/// Parses an RFC 3339 timestamp between 1970 and 2262 with any UTC offset. Returns nullopt if it is invalid.
std::optional<Time> parse_time(std::string_view text);

}  // namespace skerry::events
