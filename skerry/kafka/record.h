// SPDX-License-Identifier: Apache-2.0
//
// Value types of the Kafka clients: records, their positions, and connection options. They are plain, copyable data and
// do no I/O.
//
//   Record record{.topic = "orders", .key = "o-17", .value = payload, .headers = {{"ce_type", "order.placed"}}};
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/error.h"

namespace skerry::kafka {

/// Identifies a partition.
struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

/// Formats a partition for messages: "orders[3]".
std::string to_string(const TopicPartition& partition);

/// A position in a partition. A committed offset names the next record to read: the last processed offset plus one.
struct PartitionOffset {
  TopicPartition partition;
  std::int64_t offset = 0;
  /// Text that the broker stores with a committed offset, by default up to 4096 bytes.
  std::string metadata = {};
  friend bool operator==(const PartitionOffset&, const PartitionOffset&) = default;
};

/// One header of a record. Names may repeat. A null value, which Kafka allows, reads as empty.
struct Header {
  std::string name;
  std::string value;
  friend bool operator==(const Header&, const Header&) = default;
};

/// Milliseconds since 1970, UTC: the resolution of Kafka's timestamps.
using Timestamp = std::chrono::sys_time<std::chrono::milliseconds>;

/// A record to send, or one that was received.
struct Record {
  std::string topic;
  /// Always set in a received record. If unset when sending, the key selects the partition (murmur2, like the Java
  /// client). Without a key, each batch goes to a random partition.
  std::optional<std::int32_t> partition = {};
  /// The position of a received record in its partition. Ignored when sending.
  std::int64_t offset = -1;
  /// Kafka distinguishes absent from empty: an absent value deletes the key from a compacted topic.
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<Header> headers = {};
  /// When sending, the event time; the default (the epoch) means now. When received, either that time or the broker's
  /// append time, depending on the topic's configuration.
  Timestamp timestamp = {};

  /// Returns the partition of a received record.
  TopicPartition where() const { return {topic, partition.value_or(0)}; }
  /// Returns the value of the last header with this name, or null. The pointer is valid for the record's lifetime.
  const std::string* header(std::string_view name) const;
  /// Returns the size that limits apply to: key, value and headers.
  std::size_t size_bytes() const;

  friend bool operator==(const Record&, const Record&) = default;
};

/// How a client reaches the brokers and identifies itself.
struct ConnectionOptions {
  /// Comma-separated bootstrap brokers, each as host:port. The others are discovered through them.
  std::string brokers = "127.0.0.1:9092";
  /// The client's name in broker logs and metrics.
  std::string client_id = "skerry";
  /// Additional librdkafka properties, such as security.protocol or sasl.password. They override Skerry's defaults.
  /// Changing a property that Skerry's guarantees depend on fails with INVALID_ARGUMENT.
  std::map<std::string, std::string> properties = {};

  friend bool operator==(const ConnectionOptions&, const ConnectionOptions&) = default;
};

/// The health of a client's broker connections.
struct ConnectionState {
  /// A connection to at least one broker is open and usable.
  bool connected = false;
  /// The most recent connection error. It stays set after the connection recovers.
  std::optional<Error> last_error = {};
};

}  // namespace skerry::kafka
