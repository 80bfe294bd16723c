// SPDX-License-Identifier: Apache-2.0
//
// KafkaLanes creates the topics of a queue, and decides how long their records stay. Kafka's retention cannot tell a
// waiting task from a finished one, so the workers take its place.
//
// A topic's name does not prove that it is the queue's alone. So the workers delete only in a topic whose retention.ms
// says that they should, and only records that they have finished: a queue's own at once, and any other when Kafka
// would have deleted it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/kafka/admin.h"
#include "skerry/queue/storage/envelope.h"

namespace skerry::queue::internal {

/// A retention.ms of this (126 years) plus the usual retention hands a topic to the workers. Kafka has no other place
/// for a mark that is deleted with the topic, and that ends when an operator sets a retention.
inline constexpr std::chrono::milliseconds kRetentionMark{4'000'000'000'000};
/// Marks a record as a task.
inline constexpr std::string_view kTaskHeader = "skerry-task";

bool is_event(const kafka::Record& record);

/// Thread-safe. The admin client must outlive each call.
class KafkaLanes {
 public:
  KafkaLanes(std::string queue, std::int32_t partitions) : queue_(std::move(queue)), partitions_(partitions) {}

  const std::string& queue() const { return queue_; }
  Task<> create_missing(kafka::Admin& admin) const;

  /// Replaces the broker's default retention, unless the topic holds events. Returns how long the workers keep what is
  /// not marked as a task, or nothing if they must not delete in this topic.
  static Task<std::optional<std::chrono::milliseconds>> take_over_retention(kafka::Admin& admin, std::string topic);
  static Task<bool> is_left_to_workers(kafka::Admin& admin, std::string topic);
  static Task<> delete_finished(kafka::Admin& admin, kafka::PartitionOffset commit,
                                std::chrono::milliseconds retention);

 private:
  Result<kafka::TopicSpec> topic_spec(Lane lane, const kafka::Properties& properties) const;

  const std::string queue_;
  const std::int32_t partitions_;
};

}  // namespace skerry::queue::internal
