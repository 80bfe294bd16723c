// SPDX-License-Identifier: Apache-2.0
//
// The messages and field tables of AMQP 0-9-1. They are plain, copyable data.
//
//   amqp::Message message{.routing_key = "thumbnails", .body = "photo-17", .headers = {{"width", 200}}};
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace skerry::amqp {

struct Field;

/// Named values: the headers of a message, or the arguments of a declaration.
using Table = std::vector<Field>;

/// A list of values. The names of the items are unused.
struct Array {
  std::vector<Field> items;
  friend bool operator==(const Array& a, const Array& b);
};

struct Field {
  /// Received integers of any width become std::int64_t, floats and decimals become double, and byte arrays become
  /// std::string.
  using Value =
      std::variant<std::monostate, bool, std::int64_t, double, std::string, std::chrono::sys_seconds, Array, Table>;

  std::string name;
  Value value;
  friend bool operator==(const Field& a, const Field& b);
};

/// Returns the value of the first field with this name, or null if the field is missing or is not a T.
template <class T>
const T* find(const Table& table, std::string_view name) {
  for (const Field& field : table) {
    if (field.name == name) return std::get_if<T>(&field.value);
  }
  return nullptr;
}

/// Every string except the body and the header values is limited to 255 bytes. Empty properties are not sent.
struct Message {
  /// Empty selects the default exchange, which delivers to the queue that the routing key names.
  std::string exchange = {};
  std::string routing_key = {};
  std::string body = {};
  Table headers = {};
  /// Whether a durable queue writes the message to disk.
  bool persistent = true;
  /// Higher values are delivered first by a queue with QueueSpec::max_priority.
  std::uint8_t priority = 0;
  /// How long the message may wait in a queue before it is dropped or dead-lettered.
  std::optional<std::chrono::milliseconds> expiration = {};
  std::optional<std::chrono::sys_seconds> timestamp = {};
  std::string message_id = {};
  std::string correlation_id = {};
  std::string reply_to = {};
  std::string content_type = {};
  std::string content_encoding = {};
  std::string type = {};
  std::string user_id = {};
  std::string app_id = {};

  friend bool operator==(const Message&, const Message&) = default;
};

}  // namespace skerry::amqp
