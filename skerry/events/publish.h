// SPDX-License-Identifier: Apache-2.0
//
// The options of Outbox::publish and Bus::publish, and the conversion of a message to an event.
//
//   co_await outbox.publish(tx, order_accepted, order_id, {.topic = "shop.orders", .sequence = version});
//
// Anything omitted is filled in: a new id, the current time and span, and, inside an event handler, the correlation and
// causation ids that link the new event to the one being handled.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/base/json.h"
#include "skerry/events/cloud_event.h"
#include "skerry/events/internal/schema_fields.h"

namespace skerry::events {

/// A generated protobuf message.
template <class T>
concept ProtobufMessage = std::default_initializable<T> && requires(T message, std::string bytes) {
  { message.SerializeToString(&bytes) } -> std::same_as<bool>;
  { message.ParseFromString(bytes) } -> std::same_as<bool>;
  std::string(message.GetTypeName());
};

/// A protobuf message, or a struct with a BOOST_DESCRIBE_STRUCT line (skerry/base/json.h), which travels as JSON.
template <class T>
concept EventMessage = ProtobufMessage<T> || (std::default_initializable<T> && skerry::internal::DescribedStruct<T>);

namespace internal {
/// Returns "Paid" for the compiler's name of a function template that was instantiated with shop::Paid.
std::string unqualified_name(std::string_view function);

template <class T>
inline constexpr DataFormat kFormatOf = ProtobufMessage<T> ? DataFormat::kProtobuf : DataFormat::kJson;
}  // namespace internal

/// The CloudEvents type, by which subscribers find their handler: a protobuf message's full name, or a struct's name
/// without namespaces. A struct can choose another with `static constexpr std::string_view kEventType`.
template <EventMessage T>
std::string event_type() {
  if constexpr (ProtobufMessage<T>) {
    return std::string(T().GetTypeName());
  } else if constexpr (requires { T::kEventType; }) {
    return std::string(T::kEventType);
  } else {
    static const std::string name = internal::unqualified_name(__PRETTY_FUNCTION__);
    return name;
  }
}

/// Returns the fields of an event type (skerry/events/schema.h). A message of protobuf's lite runtime has none.
template <EventMessage T>
const EventSchema& schema_of() {
  static const EventSchema schema = internal::describe_event<T>(event_type<T>());
  return schema;
}

/// How far ahead an event can be scheduled.
inline constexpr std::chrono::days kMaxEventDelay{36'500};

/// The default limit on the combined size of key, headers and value: Kafka's default limit (message.max.bytes, 1 MB)
/// minus batch overhead.
inline constexpr std::size_t kMaxEventBytes = 1'000'000 - 16 * 1024;

struct PublishOptions {
  /// Defaults to the event's type, such as "shop.OrderAccepted".
  std::string topic = {};
  /// Defaults to a new id. Set it if the same fact may be published twice, so that subscribers can deduplicate.
  std::string id = {};
  /// The aggregate's id. Defaults to the key.
  std::string subject = {};
  /// The aggregate's version after this event, starting at 1 for each subject and without gaps. Used by subscribers
  /// with Ordering::kBySequence.
  std::optional<std::int64_t> sequence = {};
  /// Defaults to now, or to the time for which the event is scheduled.
  std::optional<Time> time = {};
  /// By default, derived from the event being handled. Outside a handler, correlation_id is the new event's own id.
  std::string correlation_id = {};
  std::string causation_id = {};
  /// Publishes the event after this delay, or at this time; set at most one. It waits in the service's database. A
  /// delayed event continues the publisher's trace. If the instance that scheduled it has stopped, another sends it up
  /// to 5 s late. Events that are due together leave in the order of their times.
  std::optional<std::chrono::milliseconds> delay = {};
  std::optional<Time> deliver_at = {};
  /// Names a scheduled event for Outbox::cancel. Replaces a waiting one of that name and topic. Defaults to the id.
  std::string schedule_name = {};
  /// Publishes the event even if the change of its schema breaks a subscriber.
  bool allow_breaking_change = false;
  /// A larger event is refused. At most 8 MiB. Raise the topic's max.message.bytes first.
  std::size_t max_event_bytes = kMaxEventBytes;
};

/// An event and its destination, as the outbox stores it and the producer sends it.
struct OutgoingEvent {
  std::string topic;
  /// The Kafka record key. Events with the same key stay in order.
  std::string key;
  CloudEvent event;
  /// Set for a scheduled event; see PublishOptions.
  std::optional<Time> deliver_at = {};
  std::string schedule_name = {};
  /// Must outlive the bus, as the result of schema_of() does. Null: the event is not checked.
  const EventSchema* schema = nullptr;
  bool allow_breaking_change = false;

  friend bool operator==(const OutgoingEvent&, const OutgoingEvent&) = default;
};

namespace internal {
/// Fails with INVALID_ARGUMENT for an invalid Kafka topic name.
Result<> check_topic(std::string_view topic);
/// Builds an event and fills in the defaults. Errors: see make_event.
Result<OutgoingEvent> outgoing(std::string type, std::string data, std::string source, std::string key,
                               PublishOptions options, DataFormat format = DataFormat::kProtobuf,
                               const EventSchema* schema = nullptr);
/// Returns the record that carries the event. Precondition: the event passed check().
kafka::Record to_record(OutgoingEvent outgoing);
}  // namespace internal

/// Converts the message to an event from `source`. Errors: INVALID_ARGUMENT for a missing required field, an invalid
/// topic name or schedule, or an event that check() rejects; RESOURCE_EXHAUSTED if it exceeds max_event_bytes.
template <EventMessage M>
Result<OutgoingEvent> make_event(const M& message, std::string source, std::string key, PublishOptions options = {}) {
  std::string data;
  if constexpr (!ProtobufMessage<M>) {
    const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kStorage);
    data = to_json(message);
  } else if (!message.SerializeToString(&data)) {
    return fail(Error::invalid_argument("cannot serialize {}: a required field is missing", message.GetTypeName()));
  }
  return internal::outgoing(event_type<M>(), std::move(data), std::move(source), std::move(key), std::move(options),
                            internal::kFormatOf<M>, &schema_of<M>());
}

}  // namespace skerry::events
