// SPDX-License-Identifier: Apache-2.0
//
// Spans and causation work on a CloudEvent, which cannot hold every Envelope.
#pragma once

#include "skerry/events/cloud_event.h"
#include "skerry/events/http_binding.h"

namespace skerry::events::internal {

/// The attributes that identify the event and its flow, without the data.
inline CloudEvent summary_of(const Envelope& envelope) {
  CloudEvent event;
  event.id = envelope.get("id");
  event.source = envelope.get("source");
  event.type = envelope.get("type");
  event.subject = envelope.get("subject");
  event.correlation_id = envelope.get("correlationid");
  event.causation_id = envelope.get("causationid");
  event.trace = telemetry::parse_trace_headers(envelope.get("traceparent"), envelope.get("tracestate"))
                    .value_or(telemetry::SpanContext());
  return event;
}

}  // namespace skerry::events::internal
