// SPDX-License-Identifier: Apache-2.0
//
// EventSpan describes the publishing or handling of an event, as recorded in a span. It is read from the attributes of
// OpenTelemetry's conventions for messaging (https://opentelemetry.io/docs/specs/semconv/messaging/) and CloudEvents,
// plus those that the event SDK adds where no convention exists:
//
//   event           cloudevents.event_id, else messaging.message.id; cloudevents.event_source, cloudevents.event_type
//   where           messaging.destination.name, messaging.kafka.message.key
//   flow            messaging.message.conversation_id
//   cause           skerry.event.causation_id, else cloudevents.event_causationid: the id of the event that caused it
//   handling        messaging.consumer.group.name, skerry.event.attempt, skerry.event.outcome
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

/// An event's identity, as defined by CloudEvents.
struct EventKey {
  std::string source;
  std::string id;
  friend auto operator<=>(const EventKey&, const EventKey&) = default;
};

struct EventSpan {
  enum class Role : std::uint8_t { kPublished, kHandled };

  Role role = Role::kPublished;
  EventKey event;
  // Empty if not set on the span.
  std::string type;
  std::string topic;
  std::string key;
  std::string correlation_id;
  std::string causation_id;
  std::string group;
  std::string outcome;
  /// 1-based; 0 if not set on the span.
  std::uint32_t attempt = 0;
};

/// Returns nullopt if the span is unrelated to events or does not identify its event. Publish spans have kind PRODUCER;
/// handler spans have kind CONSUMER and messaging.operation.type "process".
std::optional<EventSpan> event_span_of(const OtlpSpan& span);

}  // namespace skerry::platform::collector
