// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/kafka_lanes.h"

#include <algorithm>
#include <map>

#include "skerry/base/internal/edition.h"
#include "skerry/kafka/internal/topic_changes.h"

namespace skerry::queue::internal {
namespace {

std::map<std::string, std::string> without_retention() { return {{"retention.ms", "-1"}, {"retention.bytes", "-1"}}; }

}  // namespace

bool KafkaLanes::keeps_tasks() { return edition::has("queue.keep_tasks"); }

Result<kafka::TopicSpec> KafkaLanes::topic_spec(Lane lane, const kafka::Properties& properties) const {
  kafka::TopicSpec spec{.name = queue_ + std::string(lane.suffix)};
  if (lane == kNormalLane || lane == kHighLane) spec.partitions = partitions_;
  if (lane == kDeadLane || keeps_tasks()) spec.config = without_retention();
  return kafka::configure_topic(std::move(spec), properties,
                                lane == kDeadLane ? kafka::kDeadLetterPropertyPrefix : kafka::kTopicPropertyPrefix);
}

Task<> KafkaLanes::create_missing(kafka::Admin& admin) const {
  // Existing topics need no Create permission.
  const std::vector<kafka::TopicDescription> existing = co_await admin.topics();
  std::vector<Lane> lanes(kConsumedLanes.begin(), kConsumedLanes.end());
  lanes.push_back(kDeadLane);
  for (const Lane lane : lanes) {
    kafka::TopicSpec spec = co_await topic_spec(lane, admin.options().connection.properties);
    if (std::ranges::count(existing, spec.name, &kafka::TopicDescription::name) == 0) {
      co_await admin.ensure_topic(std::move(spec));
    }
  }
}

Task<> KafkaLanes::lift_retention(kafka::Admin& admin, std::string topic) {
  kafka::internal::TopicSettings settings = co_await kafka::internal::read_topic_settings(admin.options(), topic);
  bool changed = false;
  for (const auto& [name, value] : without_retention()) {
    if (settings.effective[name] != value && settings.own.try_emplace(name, value).second) changed = true;
  }
  if (!changed) co_return;
  // This deletes nothing. Without the permission for it, the topic would grow for ever.
  const kafka::TopicPartition first{topic, 0};
  co_await kafka::internal::delete_records_before(admin.options(), first, 0);
  co_await kafka::internal::replace_topic_settings(admin.options(), std::move(topic), std::move(settings.own));
}

Task<> KafkaLanes::delete_finished(kafka::Admin& admin, std::vector<kafka::PartitionOffset> commits) {
  for (const kafka::PartitionOffset& commit : commits) {
    if (commit.offset <= 0) continue;
    const kafka::Watermarks marks = co_await admin.watermarks(commit.partition);
    if (commit.offset <= marks.first || commit.offset > marks.end) continue;
    co_await kafka::internal::delete_records_before(admin.options(), commit.partition, commit.offset);
  }
}

}  // namespace skerry::queue::internal
