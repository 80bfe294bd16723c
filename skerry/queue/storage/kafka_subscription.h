// SPDX-License-Identifier: Apache-2.0
//
// KafkaSubscription turns the records of a consumer group into leases, and commits their progress.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "skerry/queue/storage/group_member.h"
#include "skerry/queue/storage/lease_table.h"
#include "skerry/queue/storage/storage.h"

namespace skerry::queue::internal {

class KafkaSubscription final : public Subscription {
 public:
  /// Adds a member to the group of the queue's workers.
  using Join = std::function<Task<std::unique_ptr<GroupMember>>()>;

  KafkaSubscription(const Storage& storage, std::uint32_t concurrency, Join join);

  Task<> deliver(Start start) override;
  Task<> stop_delivery(Start start) override;
  Task<> release() override;

 private:
  class RecordLease;

  Task<> receive_until_revoked();
  void offer(kafka::Record record);
  void lend(kafka::Record record);
  void free_slot(const std::string& topic);

  const Join join_;
  std::unique_ptr<GroupMember> consumer_;
  LeaseTable leases_;
  /// Set during deliver().
  Start start_;
  std::optional<kafka::Revoked> revoked_;
};

}  // namespace skerry::queue::internal
