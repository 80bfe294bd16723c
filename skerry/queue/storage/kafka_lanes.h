// SPDX-License-Identifier: Apache-2.0
//
// KafkaLanes creates the topics of a queue, and decides how long their records stay. Kafka's retention cannot tell a
// waiting task from a finished one, so in the edition the topics have none, and the workers delete what is finished.
#pragma once

#include <string>
#include <vector>

#include "skerry/kafka/admin.h"
#include "skerry/queue/storage/envelope.h"

namespace skerry::queue::internal {

/// Thread-safe. The admin client must outlive each call.
class KafkaLanes {
 public:
  KafkaLanes(std::string queue, std::int32_t partitions) : queue_(std::move(queue)), partitions_(partitions) {}

  const std::string& queue() const { return queue_; }
  Task<> create_missing(kafka::Admin& admin) const;

  /// Whether the workers use the next two functions.
  static bool keeps_tasks();
  /// Turns off the broker's default retention for a topic that somebody else has created. Its own settings stay.
  static Task<> lift_retention(kafka::Admin& admin, std::string topic);
  /// Deletes the records before these commits of the workers.
  static Task<> delete_finished(kafka::Admin& admin, std::vector<kafka::PartitionOffset> commits);

 private:
  Result<kafka::TopicSpec> topic_spec(Lane lane, const kafka::Properties& properties) const;

  const std::string queue_;
  const std::int32_t partitions_;
};

}  // namespace skerry::queue::internal
