// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/lag_watcher.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/events/dead_letter.h"
#include "skerry/queue/internal/layout.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

// Without lag, most polls read only the end offsets. The others notice new partitions and offsets that were reset.
constexpr std::uint64_t kPollsPerRefresh = 20;

// The topics whose records are for the consumers of `topic`, each with whether they only wait there.
std::map<std::string, bool> topics_behind(const std::string& topic, const std::string& group) {
  using queue::internal::LaneRole;
  // Redrives and replay requests wake the service too.
  std::map<std::string, bool> topics{{topic, false}, {events::retry_topic(topic, group), false}};
  if (group != queue::internal::worker_group(topic)) return topics;
  for (const queue::internal::NamedLane& lane : queue::internal::lanes_of(topic)) {
    if (lane.role != LaneRole::kDead) topics.emplace(lane.name, lane.role == LaneRole::kDelayed);
  }
  return topics;
}

}  // namespace

Task<> LagWatcher::run(skerry::kafka::ConnectionOptions connection, Event* stop) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  skerry::kafka::AdminOptions options{.connection = std::move(connection)};
  Result<std::shared_ptr<skerry::kafka::Admin>> admin =
      co_await skerry::kafka::Admin::create(std::move(options)).result();
  if (!admin) {
    error_ = admin.error().message();
    co_return;
  }
  admin_ = *std::move(admin);
  co_await race(keep_polling(), stop->wait());
  (void)co_await admin_->close().result();
  admin_.reset();
}

Task<> LagWatcher::keep_polling() {
  for (std::uint64_t polls = 0;; ++polls) {
    const bool refreshes = polls % kPollsPerRefresh == 0 || !error_.empty();
    const Result<> polled = co_await poll(refreshes).result();
    error_ = polled ? "" : polled.error().message();
    co_await skerry::internal::pause_between_rounds(interval_);
  }
}

Task<> LagWatcher::list_partitions() {
  std::map<skerry::kafka::TopicPartition, Partition> listed;
  has_all_topics_ = true;
  const std::vector<skerry::kafka::TopicDescription> topics = co_await admin_->topics();
  for (const std::string& name : entry_.topics) {
    has_all_topics_ =
        has_all_topics_ && std::ranges::find(topics, name, &skerry::kafka::TopicDescription::name) != topics.end();
    const std::map<std::string, bool> watched = topics_behind(name, entry_.group);
    for (const skerry::kafka::TopicDescription& topic : topics) {
      if (!watched.contains(topic.name)) continue;
      for (const skerry::kafka::PartitionDescription& partition : topic.partitions) {
        const skerry::kafka::TopicPartition key{topic.name, partition.partition};
        listed[key] = partitions_[key];
        listed[key].is_delayed = watched.at(topic.name);
      }
    }
  }
  partitions_ = std::move(listed);
}

Task<> LagWatcher::poll(bool refresh) {
  if (refresh || !has_all_topics_) co_await list_partitions();
  std::vector<skerry::kafka::TopicPartition> names;
  for (const auto& entry : partitions_) names.push_back(entry.first);
  const std::vector<skerry::kafka::Watermarks> ranges = co_await admin_->all_watermarks(names);
  bool has_grown = false;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (std::exchange(partitions_.at(names[i]).range, ranges[i]).end != ranges[i].end) has_grown = true;
  }
  if (!refresh && !has_grown && lag_.records == 0) co_return;
  std::map<skerry::kafka::TopicPartition, std::int64_t> committed;
  const std::vector<skerry::kafka::PartitionOffset> offsets = co_await admin_->committed(entry_.group);
  for (const skerry::kafka::PartitionOffset& offset : offsets) committed[offset.partition] = offset.offset;
  ConsumerLag lag;
  bool has_delayed = false;
  for (const auto& entry : partitions_) {
    if (std::ranges::find(entry_.topics, entry.first.topic) != entry_.topics.end()) ++lag.partitions;
    const std::int64_t records = co_await lag_of(entry.first, committed[entry.first], !has_grown || !has_polled_);
    if (entry.second.is_delayed) {
      has_delayed = has_delayed || records > 0;
    } else {
      lag.records += records;
    }
  }
  // One worker is enough to hold delayed tasks until they are due.
  if (has_delayed) ++lag.records;
  lag_ = lag;
  // A consumer that keeps up has no lag, but is not idle.
  const bool has_new_records = std::exchange(has_polled_, true) && has_grown;
  if (lag.records > 0 || has_new_records) on_activity_();
}

// The marker that ends a transaction takes an offset that consumers need not commit, which would be lag for ever.
Task<std::int64_t> LagWatcher::lag_of(skerry::kafka::TopicPartition name, std::int64_t committed, bool is_unchanged) {
  Partition& partition = partitions_.at(name);
  const auto [first, end] = partition.range;
  // An offset beyond the end belongs to an earlier topic of that name, and the consumer starts again.
  const std::int64_t lag = end - (committed > end ? first : std::max(committed, first));
  if (lag != 1) co_return lag;
  if (is_unchanged && std::exchange(partition.checked_end, end) != end) {
    const auto records = co_await admin_->read_range(name, end - 1, end).result();
    if (records && records->empty()) partition.marker_end = end;
  }
  co_return partition.marker_end == end ? 0 : 1;
}

}  // namespace skerry::platform
