// SPDX-License-Identifier: Apache-2.0
//
// RecordSource supplies a group's records from a Kafka consumer or, in tests, a simulated one. It has the same contract
// as kafka::Consumer (skerry/kafka/consumer.h).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/consumer.h"

namespace skerry::events::internal {

class RecordSource {
 public:
  RecordSource() = default;
  RecordSource(const RecordSource&) = delete;
  RecordSource& operator=(const RecordSource&) = delete;
  virtual ~RecordSource() = default;

  virtual Task<std::optional<kafka::Incoming>> receive() = 0;
  virtual void confirm(const kafka::Revoked& revoked) = 0;
  virtual void pause(const std::vector<kafka::TopicPartition>& partitions) = 0;
  virtual void resume(const std::vector<kafka::TopicPartition>& partitions) = 0;
  virtual Task<> commit(std::vector<kafka::PartitionOffset> offsets) = 0;
  virtual Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) = 0;
  virtual Result<> seek(const std::vector<kafka::PartitionOffset>& offsets) = 0;
  virtual std::vector<kafka::PartitionLag> lag() const = 0;
  virtual Task<> close() = 0;
};

/// Decides whether a consumer that has become a member may read. Returns false to be asked again at the next
/// assignment. After an error, the consumer leaves its group and receive() returns the error.
using Admission = std::function<Task<bool>()>;

/// `admission` may be null. `on_assignment` is called whenever the consumer gets partitions. The group commits in each
/// of `topics` before it has read anything, so that the broker keeps their events for it. `admin` must outlive the
/// source.
std::unique_ptr<RecordSource> source_of(std::shared_ptr<kafka::Consumer> consumer, kafka::Admin& admin,
                                        std::set<std::string> topics, Admission admission,
                                        std::function<void()> on_assignment);

}  // namespace skerry::events::internal
