// SPDX-License-Identifier: Apache-2.0
//
// The options of Outbox::publish and Bus::publish, and the conversion of a protobuf message to an event.
//
//   co_await outbox.publish(tx, order_accepted, order_id, {.topic = "shop.orders", .sequence = version});
//
// Anything omitted is filled in: a new id, the current time and span, and, inside an event handler, the correlation and
// causation ids that link the new event to the one being handled.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "skerry/events/cloud_event.h"

namespace skerry::events {

/// A generated protobuf message.
template <class T>
concept EventMessage = std::default_initializable<T> && requires(T message, std::string bytes) {
  { message.SerializeToString(&bytes) } -> std::same_as<bool>;
  { message.ParseFromString(bytes) } -> std::same_as<bool>;
  { message.GetTypeName() } -> std::convertible_to<std::string>;
};

/// The maximum combined size of key, headers and value: Kafka's default limit (message.max.bytes, 1 MB) minus batch
/// overhead. Publishing a larger event fails.
inline constexpr std::size_t kMaxEventBytes = 1'000'000 - 16 * 1024;

struct PublishOptions {
  /// Defaults to the message's full name, such as "shop.OrderAccepted".
  std::string topic = {};
  /// Defaults to a new id. Set it if the same fact may be published twice, so that subscribers can deduplicate.
  std::string id = {};
  /// The aggregate's id. Defaults to the key.
  std::string subject = {};
  /// The aggregate's version after this event, starting at 1 for each subject and without gaps. Used by subscribers
  /// with Ordering::kBySequence.
  std::optional<std::int64_t> sequence = {};
  /// Defaults to now.
  std::optional<Time> time = {};
  /// By default, derived from the event being handled. Outside a handler, correlation_id is the new event's own id.
  std::string correlation_id = {};
  std::string causation_id = {};
};

/// An event and its destination, as the outbox stores it and the producer sends it.
struct OutgoingEvent {
  std::string topic;
  /// The Kafka record key. Events with the same key stay in order.
  std::string key;
  CloudEvent event;

  friend bool operator==(const OutgoingEvent&, const OutgoingEvent&) = default;
};

namespace internal {
/// Fails with INVALID_ARGUMENT for an invalid Kafka topic name.
Result<> check_topic(std::string_view topic);
/// Builds an event and fills in the defaults. Errors: see make_event.
Result<OutgoingEvent> outgoing(std::string type, std::string data, std::string source, std::string key,
                               PublishOptions options);
/// Returns the record that carries the event. Precondition: the event passed check().
kafka::Record to_record(OutgoingEvent outgoing);
}  // namespace internal

/// Converts the message to an event from `source`. Errors: INVALID_ARGUMENT for a missing required field, an invalid
/// topic name or an event that check() rejects; RESOURCE_EXHAUSTED, with the size, if it exceeds kMaxEventBytes.
template <EventMessage M>
Result<OutgoingEvent> make_event(const M& message, std::string source, std::string key, PublishOptions options = {}) {
  std::string data;
  if (!message.SerializeToString(&data)) {
    return fail(Error::invalid_argument("cannot serialize {}: a required field is missing", message.GetTypeName()));
  }
  return internal::outgoing(message.GetTypeName(), std::move(data), std::move(source), std::move(key),
                            std::move(options));
}

}  // namespace skerry::events
