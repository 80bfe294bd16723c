// SPDX-License-Identifier: Apache-2.0
//
// LeaseTable decides which of the records that a worker reads from Kafka become leases, which wait for a slot in their
// lane, and which are already finished. Does no I/O.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "skerry/kafka/record.h"
#include "skerry/queue/storage/envelope.h"
#include "skerry/queue/storage/partition_progress.h"

namespace skerry::queue::internal {

class LeaseTable {
 public:
  struct Grant {
    Lane lane;
    bool interrupted = false;
    /// Expires when the lease is no longer held.
    std::weak_ptr<PartitionProgress> progress;
  };

  void add_lane(std::string topic, Lane lane, std::uint32_t concurrency);
  /// Continues from the commit of the partition's previous owner.
  void restore(const kafka::PartitionOffset& commit);

  bool has_slot(const std::string& topic) const { return topics_.at(topic).free_slots > 0; }
  /// Takes a slot, which must be free, unless the task is already finished.
  std::optional<Grant> lend(const kafka::Record& record);
  /// Call it once for each grant, even an expired one.
  void free_slot(const std::string& topic) { ++topics_.at(topic).free_slots; }

  /// Keeps a record until its lane has a slot. The caller pauses its partition, so there is one for each at most.
  void park(kafka::Record record);
  /// Returns the topic's oldest parked record if a slot is free.
  std::optional<kafka::Record> unpark(const std::string& topic);
  void drop_parked();
  /// For when the partitions belong to others.
  void expire_grants() { progress_.clear(); }

 private:
  struct Topic {
    Lane lane;
    std::uint32_t free_slots = 0;
    std::deque<kafka::Record> parked = {};
  };

  std::map<std::string, Topic> topics_;
  std::map<kafka::TopicPartition, std::shared_ptr<PartitionProgress>> progress_;
};

}  // namespace skerry::queue::internal
