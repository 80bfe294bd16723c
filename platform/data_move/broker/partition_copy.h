// SPDX-License-Identifier: Apache-2.0
//
// PartitionCopy fills one partition of the target. Kafka cannot start a partition at a given offset, so the unused
// offsets are taken by empty records, which are deleted before the first real one is sent.
#pragma once

#include <cstdint>
#include <vector>

#include "platform/data_move/broker/source_broker.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::platform::data_move {

class PartitionCopy {
 public:
  /// The source and the client must outlive the copy.
  PartitionCopy(const SourceBroker& source, skerry::kafka::Admin& target, skerry::kafka::TopicPartition partition);

  const skerry::kafka::TopicPartition& partition() const { return partition_; }
  /// As of the last compare(); before it, the target counts as empty.
  bool is_complete() const { return found_.first == moved_.start() && found_.end == moved_.end(); }

  /// Reads the target's partition. FAILED_PRECONDITION unless it holds a copy of the source, or the beginning of one.
  Task<> compare();
  /// Sends what was missing at the last compare().
  Task<> fill(skerry::kafka::Producer& producer);

 private:
  Task<> compare_padding() const;
  Task<> compare_records() const;
  Task<> pad(skerry::kafka::Producer& producer) const;
  Error difference(std::string_view what) const;

  const SourceBroker& source_;
  skerry::kafka::Admin& target_;
  const skerry::kafka::TopicPartition partition_;
  const skerry::kafka::internal::MovedPartition& moved_;
  skerry::kafka::Watermarks found_;
};

}  // namespace skerry::platform::data_move
