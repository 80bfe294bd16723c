// SPDX-License-Identifier: Apache-2.0
//
// The offsets that records get when their partition is copied to another cluster
// (docs/adr/0032-a-move-keeps-the-end-offset.md). A copy has no gaps, so it starts with as many unused offsets as the
// original has lost records. Both then end at the same offset, and only records before a gap get new ones. Does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "skerry/kafka/record.h"

namespace skerry::kafka::internal {

class MovedPartition {
 public:
  /// The original's offset range [first, end).
  MovedPartition(std::int64_t first, std::int64_t end) : first_(first), end_(end) {}

  /// Call it for each of the original's records, in order, before anything else.
  void add(std::int64_t offset);

  std::int64_t records() const { return records_; }
  /// The offset range of the copy.
  std::int64_t start() const { return end_ - records_; }
  std::int64_t end() const { return end_; }
  bool has_gaps() const { return start() != first_; }
  bool has(std::int64_t offset) const { return records_before(offset + 1) != records_before(offset); }

  /// For an offset that names a record. No two get the same result: a lost record gets one of the unused offsets.
  std::int64_t record(std::int64_t offset) const;
  /// For an offset that says where to read on. The same records lie before it on both sides.
  std::int64_t position(std::int64_t offset) const;

 private:
  /// Records with consecutive offsets.
  struct Run {
    std::int64_t offset = 0;
    std::int64_t records_before = 0;
  };

  std::int64_t records_before(std::int64_t offset) const;

  std::int64_t first_;
  std::int64_t end_;
  std::int64_t records_ = 0;
  std::vector<Run> runs_;
};

/// All partitions of a move. The offsets of any other partition stay.
struct MovedOffsets {
  std::map<TopicPartition, MovedPartition> partitions;

  std::int64_t record(const TopicPartition& partition, std::int64_t offset) const;
  std::int64_t position(const TopicPartition& partition, std::int64_t offset) const;
};

}  // namespace skerry::kafka::internal
