// SPDX-License-Identifier: Apache-2.0
//
// Admin manages the topics, offsets and consumer groups of a cluster, and reads records without joining a group. It is
// meant for tools and tests. Every call sends a request to the brokers and suspends only the calling task.
//
//   std::shared_ptr<kafka::Admin> admin = co_await kafka::Admin::create({.connection = {.brokers = url}});
//   co_await admin->ensure_topic({.name = "orders", .partitions = 8});
//   for (const kafka::Record& record : co_await admin->read_range({"orders.dead", 0}, 0, 100)) show(record);
//
// Errors of all calls: UNAVAILABLE or DEADLINE_EXCEEDED if no broker responds within `timeout`; PERMISSION_DENIED;
// UNAUTHENTICATED; UNIMPLEMENTED if the broker does not support the request. A change may still have been applied if
// the call failed with UNAVAILABLE or DEADLINE_EXCEEDED, or was cancelled.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/properties.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka {

struct AdminOptions {
  ConnectionOptions connection = {};
  /// The timeout of each call. An earlier deadline of the calling task shortens it.
  std::chrono::milliseconds timeout{10'000};
};

/// A partition or replica count that selects the broker's num.partitions or default.replication.factor (Kafka 2.4+).
inline constexpr std::int16_t kBrokerDefault = -1;

struct TopicSpec {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replication_factor = kBrokerDefault;
  /// Topic settings, such as {"retention.ms", "60000"}. All others use the broker's defaults.
  std::map<std::string, std::string> config = {};
};

/// Properties with these prefixes configure new topics and new dead letter topics. Clients ignore them.
inline constexpr std::string_view kTopicPropertyPrefix = "skerry.topic.";
inline constexpr std::string_view kDeadLetterPropertyPrefix = "skerry.dlq.";
/// "false" lets the members of an event bus's consumer groups use different databases. Clients ignore it too.
inline constexpr const char* kCheckDatabaseProperty = "skerry.check.database";
/// Properties with this prefix configure the event bus's schema check. Clients ignore them too.
inline constexpr std::string_view kSchemaPropertyPrefix = "skerry.schema.";

/// Overrides `spec` with the properties that start with `prefix`: "partitions", "replication.factor", and any topic
/// setting, such as "min.insync.replicas". INVALID_ARGUMENT for a count that is neither positive nor -1.
Result<TopicSpec> configure_topic(TopicSpec spec, const Properties& properties,
                                  std::string_view prefix = kTopicPropertyPrefix);

struct PartitionDescription {
  std::int32_t partition = 0;
  /// The leader's broker id, or -1 while there is no leader.
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync_replicas;
  friend bool operator==(const PartitionDescription&, const PartitionDescription&) = default;
};

struct TopicDescription {
  std::string name;
  std::vector<PartitionDescription> partitions;
  friend bool operator==(const TopicDescription&, const TopicDescription&) = default;
};

/// The offset range [first, end) of a partition. `end` is the offset of the next record to be written.
struct Watermarks {
  std::int64_t first = 0;
  std::int64_t end = 0;
  friend bool operator==(const Watermarks&, const Watermarks&) = default;
};

struct GroupMember {
  /// Assigned by the broker.
  std::string id;
  std::string client_id;
  std::string host;
  /// Empty during a rebalance.
  std::vector<TopicPartition> partitions;
};

struct GroupDescription {
  std::string name;
  /// "Stable", "Empty", "PreparingRebalance", "CompletingRebalance", "Dead" or "Unknown".
  std::string state;
  std::vector<GroupMember> members;
};

/// Limits on the result of one read_range() call.
struct ReadLimits {
  std::size_t max_records = 10'000;
  std::size_t max_bytes = std::size_t{64} << 20;
};

namespace internal {
class AdminCore;
}

/// Thread-safe.
class Admin {
 public:
  /// Creates a client without waiting for a broker. Errors: INVALID_ARGUMENT for an invalid option.
  static Task<std::shared_ptr<Admin>> create(AdminOptions options);
  /// Closes the connections in the background if close() was not called.
  ~Admin();
  Admin(const Admin&) = delete;
  Admin& operator=(const Admin&) = delete;

  /// Creates a topic and waits until the responding broker knows it. Errors: ALREADY_EXISTS, INVALID_ARGUMENT.
  Task<> create_topic(TopicSpec spec);
  /// Creates the topic unless it exists. Does not check the partitions or settings of an existing topic. If there are
  /// too few brokers for its replicas, as in a rolling restart, it keeps trying for up to 10 s.
  Task<> ensure_topic(TopicSpec spec);
  /// Deletes a topic. Errors: NOT_FOUND.
  Task<> delete_topic(std::string name);
  /// Grows the topic to `total` partitions. Errors: NOT_FOUND; INVALID_ARGUMENT unless `total` exceeds the current
  /// count.
  Task<> add_partitions(std::string topic, std::int32_t total);

  /// Returns all topics, sorted by name.
  Task<std::vector<TopicDescription>> topics();
  /// Describes a topic without auto-creating it. Errors: NOT_FOUND.
  Task<TopicDescription> topic(std::string name);
  /// Returns the partition's offset range. Errors: NOT_FOUND for an unknown topic, INVALID_ARGUMENT for an unknown
  /// partition.
  Task<Watermarks> watermarks(TopicPartition partition);
  /// Like watermarks() for many partitions, in their order, with two requests per broker.
  Task<std::vector<Watermarks>> all_watermarks(std::vector<TopicPartition> partitions);
  /// Returns the offset of the first record with a timestamp at or after `when`, or the end offset if there is none.
  Task<std::int64_t> offset_at(TopicPartition partition, Timestamp when);

  /// Returns the names of all consumer groups.
  Task<std::vector<std::string>> groups();
  /// Returns the client ids of a group's members. Empty for an unknown group. `timeout` replaces that of the options.
  Task<std::vector<std::string>> group_clients(std::string group, std::chrono::milliseconds timeout);
  /// Returns a group's state and its members with their partitions. An unknown group has no members.
  Task<GroupDescription> describe_group(std::string group);
  /// Returns all of a group's committed offsets, sorted by partition. Empty for an unknown group.
  Task<std::vector<PartitionOffset>> committed(std::string group);
  /// Sets the committed offsets of a group without members. FAILED_PRECONDITION while it has members.
  Task<> set_committed(std::string group, std::vector<PartitionOffset> offsets);
  /// Deletes a group and its offsets. Errors: NOT_FOUND; FAILED_PRECONDITION while it has members. Do not use it with
  /// Kafka before 1.1: librdkafka 2.0 aborts the process if the broker does not support the request.
  Task<> delete_group(std::string group);

  /// Returns the existing records with offsets in [from, to), in order, up to `limits` (which always allow one record).
  /// Stops at the current end of the partition instead of waiting. To continue, start after the last record returned.
  Task<std::vector<Record>> read_range(TopicPartition partition, std::int64_t from, std::int64_t to,
                                       ReadLimits limits = {});

  /// Closes the connections. Calls in flight fail with UNAVAILABLE, later calls with FAILED_PRECONDITION.
  Task<> close();

  ConnectionState connection() const;
  const AdminOptions& options() const;

 private:
  explicit Admin(std::shared_ptr<internal::AdminCore> core);
  std::shared_ptr<internal::AdminCore> core_;
};

}  // namespace skerry::kafka
