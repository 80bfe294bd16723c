// SPDX-License-Identifier: Apache-2.0
//
// What a worker needs of kafka::Consumer, with the same contract. A simulation supplies its own, because librdkafka
// has threads and sockets that it cannot control.
#pragma once

#include <optional>
#include <vector>

#include "skerry/kafka/consumer.h"

namespace skerry::queue::internal {

class GroupMember {
 public:
  virtual ~GroupMember() = default;

  virtual Task<std::optional<kafka::Incoming>> receive() = 0;
  virtual void confirm(const kafka::Revoked& revoked) = 0;
  virtual void pause(kafka::TopicPartition partition) = 0;
  virtual void resume(kafka::TopicPartition partition) = 0;
  virtual Task<> commit(std::vector<kafka::PartitionOffset> offsets) = 0;
  virtual Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) = 0;
  virtual Task<> close() = 0;
  /// Runs the task that calls receive(), with whatever the member does meanwhile.
  virtual Task<> watch_over(Task<> delivery) { return delivery; }
};

}  // namespace skerry::queue::internal
