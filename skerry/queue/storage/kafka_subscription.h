// SPDX-License-Identifier: Apache-2.0
//
// KafkaSubscription turns the records of a consumer group into leases, and commits their progress.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "skerry/kafka/consumer.h"
#include "skerry/queue/storage/kafka_storage.h"
#include "skerry/queue/storage/partition_progress.h"

namespace skerry::queue::internal {

class KafkaSubscription final : public Subscription {
 public:
  KafkaSubscription(KafkaStorage& storage, std::uint32_t concurrency);

  Task<> deliver(Start start) override;
  Task<> stop_delivery(Start start) override;
  Task<> release() override;

 private:
  class RecordLease;
  struct Topic {
    Lane lane;
    std::uint32_t free_slots = 0;
    /// Records that wait for a slot. Their partitions are paused, so there is one for each at most.
    std::deque<kafka::Record> waiting = {};
  };

  Task<> join();
  Task<> restore_progress(std::vector<kafka::TopicPartition> partitions);
  void offer(kafka::Record record);
  void lend(Topic& topic, kafka::Record record);
  void free_slot(Topic& topic);

  KafkaStorage& storage_;
  std::map<std::string, Topic> topics_;
  std::shared_ptr<kafka::Consumer> consumer_;
  /// A lease is held as long as its progress is in this table.
  std::map<kafka::TopicPartition, std::shared_ptr<PartitionProgress>> progress_;
  /// Set during deliver().
  Start start_;
  std::optional<kafka::Revoked> revoked_;
};

}  // namespace skerry::queue::internal
