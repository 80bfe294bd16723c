// SPDX-License-Identifier: Apache-2.0
//
// Work queues on the Kafka protocol: a lane is a topic (docs/adr/0023-work-queues-on-the-kafka-protocol.md).
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "skerry/async/once.h"
#include "skerry/kafka/admin.h"
#include "skerry/queue/storage/group_member.h"
#include "skerry/queue/storage/kafka_lanes.h"
#include "skerry/queue/storage/storage.h"

namespace skerry::queue::internal {

/// A dead task is removed by appending a record without a value, whose key is the task's offset.
inline constexpr std::string_view kRemovalHeader = "skerry-removal";

class KafkaBroker;

class KafkaStorage final : public Storage {
 public:
  KafkaStorage(KafkaBroker& broker, const std::string& name, std::int32_t partitions)
      : Storage(name), broker_(broker), lanes_(name, partitions) {}

  std::string_view system() const override { return "kafka"; }
  Task<> put(Lane lane, Envelope task) override;
  std::unique_ptr<Subscription> subscribe(const WorkOptions& options) override;
  Task<> sweep_dead(std::size_t limit, Visitor visit) override;

 private:
  /// Creates the missing topics, once.
  Task<> ensure_topics();
  Task<std::unique_ptr<GroupMember>> join(std::chrono::milliseconds drain_timeout);
  /// Returns the record's offset.
  Task<std::int64_t> send(kafka::Record record);
  /// No worker may run before the task expires, so a pusher checks each topic once, and again if it may be new.
  Task<> keep_from_expiring(Lane lane, bool may_be_new);

  KafkaBroker& broker_;
  const KafkaLanes lanes_;
  Once topics_;
  std::mutex mutex_;
  /// By the lane's suffix.
  std::map<std::string_view, std::chrono::steady_clock::time_point> next_retention_check_;
};

kafka::Record pack_record(std::string topic, Envelope task);
Envelope unpack_record(kafka::Record record);

}  // namespace skerry::queue::internal
