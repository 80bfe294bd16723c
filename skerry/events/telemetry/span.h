// SPDX-License-Identifier: Apache-2.0
//
// Event spans, following OpenTelemetry's messaging and CloudEvents conventions
// (https://opentelemetry.io/docs/specs/semconv/messaging/kafka/). A handler's span is both a child of the publisher's
// span and linked to it, so one trace shows the whole flow and tools that follow links also find it.
#pragma once

#include <string_view>

#include "skerry/events/publish.h"
#include "skerry/events/subscribe.h"
#include "skerry/telemetry/span.h"

namespace skerry::events::internal {

/// On publish spans, the ID of the event that caused this one; used to draw causation graphs. The event's own ID is
/// messaging.message.id, and its flow's is messaging.message.conversation_id.
inline constexpr std::string_view kCausationAttribute = "skerry.event.causation_id";
inline constexpr std::string_view kSequenceAttribute = "skerry.event.sequence";
inline constexpr std::string_view kAttemptAttribute = "skerry.event.attempt";
/// The event's outcome: "handled", "duplicate", "stale", "parked", "dead" or "replayed" (fate_name). Absent if the
/// attempt will be retried.
inline constexpr std::string_view kOutcomeAttribute = "skerry.event.outcome";

telemetry::SpanName publish_span_name(const OutgoingEvent& outgoing);
telemetry::SpanOptions publish_span_options();
void describe_publish(telemetry::Span& span, const OutgoingEvent& outgoing);

telemetry::Span start_process_span(const HandledEvent& handled);
void describe_process(telemetry::Span& span, const HandledEvent& handled);

}  // namespace skerry::events::internal
