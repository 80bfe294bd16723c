// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/retention.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <utility>

namespace skerry::platform::kafka::log {
namespace {

struct SlowestReader {
  Offset next = std::numeric_limits<Offset>::max();
  const std::string* group = nullptr;
};

// The topics that the group reads, by name, with the time of its last commit in each.
std::map<std::string, Timestamp> last_commits(const OffsetTable::Group& group) {
  std::map<std::string, Timestamp> times;
  for (const auto& [partition, offset] : group.offsets) {
    Timestamp& last = times[partition.topic];
    last = std::max(last, offset.committed_at);
  }
  return times;
}

// Without a commit in the partition, the group has read none of it.
Offset first_unread(const OffsetTable::Group& group, const TopicState& topic, std::size_t partition) {
  const auto found = group.offsets.find({topic.topic.name, static_cast<std::int32_t>(partition)});
  const Offset start = topic.partitions[partition].log_start();
  return found == group.offsets.end() ? start : std::max(start, found->second.offset);
}

bool is_behind_in(const OffsetTable::Group& group, const TopicState& topic) {
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    if (first_unread(group, topic, i) < topic.partitions[i].next_offset()) return true;
  }
  return false;
}

// By topic and partition.
std::unordered_map<TopicId, std::vector<SlowestReader>> slowest_readers(const LogState& state) {
  std::unordered_map<TopicId, std::vector<SlowestReader>> readers;
  for (const auto& [name, topic] : state.topics()) readers[topic.topic.id].resize(topic.partitions.size());
  for (const auto& [name, group] : state.offsets().groups()) {
    for (const auto& [topic_name, time] : last_commits(group)) {
      const TopicState* topic = state.find_topic(topic_name);
      if (topic == nullptr) continue;
      std::vector<SlowestReader>& slowest = readers[topic->topic.id];
      for (std::size_t i = 0; i < slowest.size(); ++i) {
        if (const Offset next = first_unread(group, *topic, i); next < slowest[i].next) slowest[i] = {next, &name};
      }
    }
  }
  return readers;
}

void plan_topic(const TopicState& topic, const std::vector<SlowestReader>& readers, Timestamp now,
                std::uint64_t max_unread_bytes, RetentionPlan& plan) {
  constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t kept = 0;
  std::uint64_t most_kept = 0;
  const std::string* keeper = nullptr;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionLog& partition = topic.partitions[i];
    const Offset expired = partition.retention_start(topic.config, now);
    // At the epoch, no record is too old, so only retention.bytes applies.
    const Offset by_size = partition.retention_start(topic.config, Timestamp());
    const Offset start = std::max(by_size, std::min(expired, readers[i].next));
    if (start < expired) {
      const std::uint64_t bytes = partition.bytes_from(start, kNoLimit) - partition.bytes_from(expired, kNoLimit);
      kept += bytes;
      if (bytes > most_kept) keeper = readers[i].group;
      most_kept = std::max(most_kept, bytes);
    }
    if (start <= partition.log_start()) continue;
    auto& change = *plan.starts.add_starts();
    change.set_topic_id(topic.topic.id);
    change.set_partition(static_cast<std::int32_t>(i));
    change.set_offset(start);
  }
  if (keeper != nullptr && kept >= max_unread_bytes) plan.full_topics.emplace(topic.topic.id, *keeper);
}

}  // namespace

RetentionPlan plan_retention(const LogState& state, const LogOptions& options, Timestamp now) {
  RetentionPlan plan;
  const auto readers = slowest_readers(state);
  for (const auto& [name, topic] : state.topics()) {
    const bool is_spared = options.restored_at && now - *options.restored_at <= topic.config.retention;
    plan_topic(topic, readers.at(topic.topic.id), is_spared ? Timestamp() : now, options.limits.max_unread_bytes, plan);
  }
  return plan;
}

bool has_unread_records(const LogState& state, const OffsetTable::Group& group) {
  return std::ranges::any_of(last_commits(group), [&](const auto& commit) {
    const TopicState* topic = state.find_topic(commit.first);
    return topic != nullptr && is_behind_in(group, *topic);
  });
}

std::vector<const TopicState*> neglected_topics(const LogState& state, const OffsetTable::Group& group, Timestamp now) {
  std::vector<const TopicState*> topics;
  for (const auto& [name, time] : last_commits(group)) {
    const TopicState* topic = state.find_topic(name);
    if (topic == nullptr) continue;
    const std::chrono::milliseconds retention = topic->config.retention;
    const auto limit = retention.count() < 0 ? kMaxCommitPause : std::min(retention, kMaxCommitPause);
    if (now - time > limit && is_behind_in(group, *topic)) topics.push_back(topic);
  }
  return topics;
}

}  // namespace skerry::platform::kafka::log
