// SPDX-License-Identifier: Apache-2.0
//
// WatchfulMember looks after the partitions that a worker reads: it reports the tasks that the broker has deleted,
// notices topics that were deleted or replaced, and does the upkeep of kafka_lanes.h.
//
// A replaced topic may have been refilled beyond the worker's position, so its offsets prove nothing. But Kafka deletes
// the commits with a topic, so the member checks that they still exist before it reads on or overwrites them.
#pragma once

#include <chrono>
#include <map>
#include <memory>

#include "skerry/async/sync.h"
#include "skerry/queue/storage/group_member.h"
#include "skerry/queue/storage/kafka_lanes.h"

namespace skerry::queue::internal {

/// Not thread-safe.
class WatchfulMember final : public GroupMember {
 public:
  WatchfulMember(std::unique_ptr<GroupMember> member, std::shared_ptr<kafka::Admin> admin, KafkaLanes lanes)
      : member_(std::move(member)), admin_(std::move(admin)), lanes_(std::move(lanes)) {}

  Task<std::optional<kafka::Incoming>> receive() override;
  void confirm(const kafka::Revoked& revoked) override;
  void pause(kafka::TopicPartition partition) override { member_->pause(std::move(partition)); }
  void resume(kafka::TopicPartition partition) override { member_->resume(std::move(partition)); }
  Task<> commit(std::vector<kafka::PartitionOffset> offsets) override;
  /// Call it for each assignment. Moves the commits past the tasks that are lost.
  Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) override;
  Task<> close() override;
  /// Fails once a topic has been replaced. Only a new member reads it from its start.
  Task<> watch_over(Task<> delivery) override;

 private:
  struct Partition {
    /// The offset that the next record should have.
    std::int64_t next = 0;
    bool has_commit = false;
    bool is_replaced = false;
  };

  Task<> look_for_replaced_topics();
  Task<> fail_when_replaced();
  Task<> skip_deleted(kafka::PartitionOffset& commit, std::int64_t first);
  Task<> explain_gap(kafka::TopicPartition partition, std::int64_t from, std::int64_t to);
  void report_lost(const kafka::TopicPartition& partition, std::int64_t tasks) const;
  Task<> keep_up();
  Task<> tidy_topics();

  const std::unique_ptr<GroupMember> member_;
  const std::shared_ptr<kafka::Admin> admin_;
  const KafkaLanes lanes_;
  std::map<kafka::TopicPartition, Partition> assigned_;
  /// Keeps the commits in order while one of them looks.
  Mutex looking_;
  std::chrono::steady_clock::time_point next_look_;
  Event replaced_;
  bool has_warned_of_events_ = false;
};

}  // namespace skerry::queue::internal
