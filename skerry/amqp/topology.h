// SPDX-License-Identifier: Apache-2.0
//
// Descriptions of exchanges, queues and bindings, for Client (skerry/amqp/client.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "skerry/amqp/message.h"

namespace skerry::amqp {

struct ExchangeSpec {
  std::string name;
  /// "direct", "topic", "fanout", "headers", or the type of a plugin.
  std::string type = "direct";
  bool durable = true;
  Table arguments = {};
};

struct QueueSpec {
  /// Required. For a temporary queue, use random_id(): unlike a name chosen by the broker, it survives a reconnection.
  std::string name;
  /// Replicates the queue across the cluster. A quorum queue must be durable, and neither exclusive nor auto-deleted.
  bool quorum = false;
  bool durable = true;
  /// Only this client may consume from the queue, and its messages are lost with the connection.
  bool exclusive = false;
  /// Deletes the queue when its last consumer leaves. The client then no longer restores the queue or its bindings.
  bool auto_delete = false;
  /// The highest Message::priority; 0 turns priorities off. Not for quorum queues.
  std::uint8_t max_priority = 0;
  /// How long any message may wait in the queue.
  std::optional<std::chrono::milliseconds> message_ttl = {};
  /// Receives rejected and expired messages; "" is the default exchange.
  std::optional<std::string> dead_letter_exchange = {};
  /// Replaces the routing key of dead-lettered messages.
  std::optional<std::string> dead_letter_routing_key = {};
  /// Further arguments, such as {"x-max-length", 1000}.
  Table arguments = {};
};

struct Binding {
  std::string queue;
  std::string exchange;
  std::string routing_key = {};
  Table arguments = {};
  friend bool operator==(const Binding&, const Binding&) = default;
};

struct QueueStatus {
  /// Messages that are ready for delivery, without the unacknowledged ones.
  std::uint32_t messages = 0;
  std::uint32_t consumers = 0;
};

}  // namespace skerry::amqp
