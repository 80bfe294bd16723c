// SPDX-License-Identifier: Apache-2.0
//
// Event spans, following OpenTelemetry's messaging and CloudEvents conventions
// (https://opentelemetry.io/docs/specs/semconv/messaging/kafka/). A handler's span is both a child of the publisher's
// span and linked to it, so one trace shows the whole flow and tools that follow links also find it.
#pragma once

#include <string>

#include "skerry/events/dead_letter.h"
#include "skerry/events/publish.h"
#include "skerry/telemetry/span.h"

namespace skerry::events::internal {

/// The id of the event that caused this one, on spans of publishing: what a graph of causes is drawn from. The event's
/// own id is messaging.message.id, its flow's messaging.message.conversation_id.
inline constexpr std::string_view kCausationAttribute = "skerry.event.causation_id";
inline constexpr std::string_view kSequenceAttribute = "skerry.event.sequence";
inline constexpr std::string_view kAttemptAttribute = "skerry.event.attempt";
/// What became of the event: "handled", "duplicate", "stale", "parked" or "dead" (fate_name). Absent on an attempt that
/// is followed by another.
inline constexpr std::string_view kOutcomeAttribute = "skerry.event.outcome";

telemetry::SpanName publish_span_name(const OutgoingEvent& outgoing);
telemetry::SpanOptions publish_span_options();
void describe_publish(telemetry::Span& span, const OutgoingEvent& outgoing);

telemetry::SpanName process_span_name(const RecordPosition& position);
telemetry::SpanOptions process_span_options(const CloudEvent& event);
void describe_process(telemetry::Span& span, const CloudEvent& event, const RecordPosition& position,
                      const std::string& key, const std::string& group, std::uint32_t attempt);

}  // namespace skerry::events::internal
