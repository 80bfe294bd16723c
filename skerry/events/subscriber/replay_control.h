// SPDX-License-Identifier: Apache-2.0
//
// ReplayControl keeps the replay state of a member's partitions. It decides where a partition starts again after a
// request, marks the records of a replay, and supplies the metadata for commits. Does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "skerry/events/replay/replay_format.h"
#include "skerry/events/subscriber/group_handler.h"

namespace skerry::events::internal {

class ReplayControl {
 public:
  /// `parts` must outlive this object.
  explicit ReplayControl(const GroupParts& parts) : parts_(parts) {}

  /// Takes over a partition with its committed offset. No effect if this member owns it already.
  void assign(const kafka::PartitionOffset& committed);
  void remove(const kafka::TopicPartition& partition) { partitions_.erase(partition); }
  bool owns(const kafka::TopicPartition& partition) const { return partitions_.contains(partition); }
  /// The partition's log was replaced, so the offsets of its replay mean nothing.
  void forget(const kafka::TopicPartition& partition);

  /// Marks the record if a replay covers it, and removes any mark that its producer has set.
  void mark(kafka::Record& record) const;
  std::string metadata(const kafka::TopicPartition& partition) const;

  /// A request, and its place in the retry topic.
  struct Order {
    ReplayRequest request;
    RecordPosition position;
    kafka::Timestamp timestamp;
  };
  /// False for a request that was carried out before, or that cancels an unknown replay.
  bool is_new(const kafka::TopicPartition& partition, const Order& order) const;
  /// Carries out a new request, and returns the offset to read from. `unfinished` is the lowest offset that the member
  /// has not finished, if it has received any record. No record from `end` on can have been handled.
  std::int64_t carry_out(const kafka::TopicPartition& partition, const Order& order,
                         std::optional<std::int64_t> unfinished, std::int64_t end);

 private:
  struct Partition {
    /// Where reading began; -1 for the beginning of the log.
    std::int64_t start = -1;
    std::optional<ReplayState> state;
  };

  const GroupParts& parts_;
  std::map<kafka::TopicPartition, Partition> partitions_;
};

}  // namespace skerry::events::internal
