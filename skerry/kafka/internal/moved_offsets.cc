// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/moved_offsets.h"

#include <algorithm>
#include <iterator>

namespace skerry::kafka::internal {

void MovedPartition::add(std::int64_t offset) {
  if (runs_.empty() || offset - runs_.back().offset != records_ - runs_.back().records_before) {
    runs_.push_back({offset, records_});
  }
  ++records_;
}

std::int64_t MovedPartition::records_before(std::int64_t offset) const {
  const auto next = std::ranges::upper_bound(runs_, offset, {}, &Run::offset);
  if (next == runs_.begin()) return 0;
  const Run& run = *std::prev(next);
  return std::min(run.records_before + (offset - run.offset), next == runs_.end() ? records_ : next->records_before);
}

std::int64_t MovedPartition::record(std::int64_t offset) const {
  if (offset < first_ || offset >= end_) return offset;
  return has(offset) ? position(offset) : offset - records_before(offset);
}

std::int64_t MovedPartition::position(std::int64_t offset) const {
  return offset < first_ || offset >= end_ ? offset : start() + records_before(offset);
}

std::int64_t MovedOffsets::record(const TopicPartition& partition, std::int64_t offset) const {
  const auto found = partitions.find(partition);
  return found == partitions.end() ? offset : found->second.record(offset);
}

std::int64_t MovedOffsets::position(const TopicPartition& partition, std::int64_t offset) const {
  const auto found = partitions.find(partition);
  return found == partitions.end() ? offset : found->second.position(offset);
}

}  // namespace skerry::kafka::internal
