// SPDX-License-Identifier: Apache-2.0
//
// BrokerMove copies the embedded broker's topics and the groups' positions to Kafka. It deletes nothing that it has not
// written itself.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "platform/data_move/broker/partition_copy.h"
#include "platform/data_move/broker/source_broker.h"
#include "platform/data_move/report.h"

namespace skerry::platform::data_move {

class BrokerMove {
 public:
  /// `max_message_bytes` is the embedded broker's. The report must outlive the move.
  BrokerMove(skerry::kafka::AdminOptions target, std::int64_t max_message_bytes, const Report& report)
      : options_(std::move(target)), max_message_bytes_(max_message_bytes), report_(report) {}

  /// Reads the source. Fails if one of its topics or groups is on the target with other contents.
  Task<> check(std::string folder);
  /// Null if every record keeps its offset.
  const events::internal::MovedEvents* renumbered() const { return has_gaps_ ? &source_.events() : nullptr; }
  void describe() const;
  /// Copies what is missing, and compares. The topics then neither expire nor compact their records.
  Task<> copy();
  /// Gives the topics the source's settings.
  Task<> apply_settings();

 private:
  struct Topic {
    skerry::kafka::TopicSpec planned;
    bool exists = false;
    std::vector<PartitionCopy> partitions = {};
  };

  Task<> check_topic(skerry::kafka::TopicSpec source, std::int32_t partitions_on_target);
  Task<> check_groups();
  /// Returns whether the target has all of the group's commits.
  Task<bool> compare_group(std::string group);
  Task<> prepare(Topic& topic);
  Task<> copy_partition(PartitionCopy& partition, skerry::kafka::Producer& producer);
  Task<> copy_group(std::string group);
  Task<> apply_settings_of(skerry::kafka::TopicSpec planned);
  std::string contents() const;

  const skerry::kafka::AdminOptions options_;
  const std::int64_t max_message_bytes_;
  const Report& report_;
  SourceBroker source_;
  std::shared_ptr<skerry::kafka::Admin> target_;
  std::vector<Topic> topics_;
  bool has_gaps_ = false;
};

}  // namespace skerry::platform::data_move
