// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/partition_watch.h"

#include <algorithm>
#include <string_view>

#include "skerry/kafka/internal/partitioner.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::size_t kMaxUncheckedKeys = 100;

}  // namespace

PartitionWatch::PartitionWatch(kafka::Admin& admin, std::string group, const Subscriptions::Topics& topics,
                               bool reports_added)
    : admin_(admin), group_(std::move(group)) {
  for (const auto& [name, subscription] : topics) {
    topics_[name].reports_added = reports_added && subscription.options.ordering != Ordering::kBySequence;
  }
}

void PartitionWatch::note(const kafka::Record& record) {
  const auto found = topics_.find(record.topic);
  if (found == topics_.end() || !found->second.reports_added || !record.key) return;
  const std::lock_guard lock(mutex_);
  Topic& topic = found->second;
  if (topic.warned || topic.unchecked.size() >= kMaxUncheckedKeys) return;
  topic.unchecked.emplace_back(*record.key, record.partition.value_or(0));
  check(record.topic, topic, topic.partitions);
}

// After a failure, the next assignment tries again.
Task<> PartitionWatch::run() {
  for (;;) {
    (void)co_await wake_.receive();
    for (auto& [name, topic] : topics_) {
      const Result<kafka::TopicDescription> found = co_await admin_.topic(name).result();
      const std::lock_guard lock(mutex_);
      if (found) check(name, topic, static_cast<std::int32_t>(found->partitions.size()));
    }
  }
}

void PartitionWatch::check(const std::string& name, Topic& topic, std::int32_t partitions) const {
  if (partitions == 0) return;
  const std::int32_t before = std::exchange(topic.partitions, partitions);
  if (partitions < before) {
    log::warning(
        "a topic was re-created with fewer partitions, as when a producer creates a deleted topic; add partitions so "
        "that as many instances can share it",
        {{"topic", name}, {"group", group_}, {"partitions", partitions}, {"before", before}});
  }
  const bool grown = topic.reports_added && before > 0 && partitions > before;
  const bool misplaced = std::ranges::any_of(topic.unchecked, [partitions](const auto& one) {
    return kafka::internal::partition_for_key(one.first, partitions) != one.second;
  });
  topic.unchecked.clear();
  if (!grown && !misplaced) return;
  topic.warned = true;
  const std::string_view cause =
      grown ? "partitions were added" : "partitions were added, unless a producer does not partition with murmur2";
  log::warning(
      "new events of a key can overtake its backlog; to keep the order, set the Kafka property "
      "skerry.order.moved.keys=true",
      {{"topic", name}, {"group", group_}, {"partitions", partitions}, {"cause", cause}});
}

}  // namespace skerry::events::internal
