// SPDX-License-Identifier: Apache-2.0
//
// AssignedPartitions holds a consumer's partitions, each with its own librdkafka queue. The queue of a paused or
// revoked partition is simply not read, and librdkafka stops fetching once it is full, so no record is dropped and
// fetched again. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "skerry/kafka/consumer.h"
#include "skerry/kafka/librdkafka/instance.h"

namespace skerry::kafka::internal {

class AssignedPartitions {
 public:
  /// Records taken from one partition before the next has its turn.
  static constexpr int kMaxRecordsPerTurn = 64;

  /// Adds partitions. Call before assigning them in librdkafka.
  void add(const Instance& instance, const std::vector<TopicPartition>& partitions);
  /// Stops returning records from these partitions.
  void stop(const std::vector<TopicPartition>& partitions);
  /// Removes all partitions. Prefetched records return to the instance's queue, whose reader discards them.
  void clear(const Instance& instance);

  /// Ignores unknown partitions.
  void set_paused(const std::vector<TopicPartition>& partitions, bool paused);
  bool empty() const { return partitions_.empty(); }
  bool contains(const TopicPartition& partition) const { return partitions_.contains(partition); }
  void note_committed(const PartitionOffset& offset);
  /// A record of this assigned partition has bypassed its queue.
  void note_stray(const TopicPartition& partition) { partitions_.at(partition).position_unknown = true; }
  /// Records which partitions had a committed offset when they were assigned.
  void note_initial_commits(const std::vector<PartitionOffset>& offsets);
  /// True if the broker must have a committed offset for the partition, unless the topic was deleted.
  bool expects_commit(const TopicPartition& partition) const;
  /// Reads an assigned partition from its beginning. Does not block.
  Result<> rewind(const Instance& instance, const TopicPartition& name);
  /// Reads assigned partitions from these offsets, and ends their pause. Does not block.
  Result<> seek(const Instance& instance, const std::vector<PartitionOffset>& offsets);
  /// True for an offset that was reached before a rewind, but not since.
  bool is_stale(const PartitionOffset& offset) const;

  /// Returns the next record in round-robin order, a read error, or nullopt if no partition has a record.
  std::optional<Result<Record>> next();

  std::vector<TopicPartition> names() const;
  std::vector<PartitionLag> lag(const Instance& instance) const;

 private:
  struct Partition {
    QueuePtr queue;
    bool paused = false;
    bool stopped = false;
    std::int64_t position = -1;
    std::int64_t committed = -1;
    bool expects_commit = false;
    bool rewound = false;
    /// librdkafka's position before the assignment, which may be left over from an earlier one.
    std::int64_t stale_position = -1;
    /// After a seek or a stray record, librdkafka's position means nothing until the next record.
    bool position_unknown = false;

    void note_rewind() {
      position = committed = -1;
      expects_commit = false;
      rewound = true;
    }
  };
  using Entry = std::map<TopicPartition, Partition>::value_type;

  std::optional<Result<Record>> next_of(Entry& entry);
  void end_turn();

  std::map<TopicPartition, Partition> partitions_;
  // Round-robin order; `turn_` indexes the current entry.
  std::vector<Entry*> turns_;
  std::size_t turn_ = 0;
  int records_left_ = kMaxRecordsPerTurn;
};

}  // namespace skerry::kafka::internal
