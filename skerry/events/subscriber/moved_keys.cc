// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/moved_keys.h"

#include <algorithm>
#include <vector>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/kafka/internal/partitioner.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::milliseconds kStrayRefreshInterval{250};
constexpr std::chrono::milliseconds kStrayRetryDelay{2'000};
// Producers learn of new partitions one by one, so more strays may follow.
constexpr std::chrono::seconds kStraySettleDelay{30};
constexpr std::size_t kMaxStraysPerPartition = 250'000;

}  // namespace

// Under an unknown rule, any record may be one.
bool MovedKeys::is_stray(const Topic& topic, const kafka::Record& record) {
  const auto rule = topic.placement.rule;
  return record.key && (!rule || partition_for_key(*record.key, topic.partition_count, *rule) != record.partition);
}

bool MovedKeys::must_wait(const kafka::Record& record) {
  if (!record.key) return false;
  const std::lock_guard lock(mutex_);
  Topic& topic = topics_[record.topic];
  Partition& own = topic.partitions[record.partition.value_or(0)];
  own.asked = std::max(own.asked, record.offset + 1);
  if (!is_from_this_library(record)) topic.has_foreign_records = true;
  // A record that looks like a stray may be the first sign of new partitions.
  const bool unknown =
      !topic.complete || (record.offset >= own.covered && (steady_now() < topic.settled_at || is_stray(topic, record)));
  if (!unknown && !follows_stray(topic, record)) return false;
  topic.wanted = true;
  wake_.try_send(true);
  return true;
}

bool MovedKeys::follows_stray(const Topic& topic, const kafka::Record& record) {
  const std::size_t key = std::hash<std::string>()(*record.key);
  return std::ranges::any_of(topic.partitions, [&](const auto& entry) {
    const auto& [number, partition] = entry;
    const auto later = partition.strays.lower_bound({key, record.timestamp});
    if (number == record.partition || later == partition.strays.begin()) return false;
    const auto& [stray, offset] = *std::prev(later);
    return stray.first == key && offset >= partition.committed;
  });
}

Task<> MovedKeys::run() {
  for (;;) {
    (void)co_await wake_.receive();
    std::vector<std::string> wanted;
    {
      const std::lock_guard lock(mutex_);
      for (auto& [name, topic] : topics_) {
        if (std::exchange(topic.wanted, false)) wanted.push_back(name);
      }
    }
    auto delay = kStrayRefreshInterval;
    for (const std::string& name : wanted) {
      const Result<> refreshed = co_await refresh(name).result();
      if (refreshed) continue;
      log::warning("events wait because the backlog cannot be searched for moved keys",
                   {{"topic", name}, {"group", group_}, {"error", refreshed.error().to_string()}});
      delay = kStrayRetryDelay;
    }
    co_await sleep(delay);
  }
}

Task<> MovedKeys::refresh(std::string name) {
  std::map<std::int32_t, std::int64_t> covered;
  bool has_foreign_records = false;
  {
    const std::lock_guard lock(mutex_);
    has_foreign_records = topics_[name].has_foreign_records;
    for (const auto& [number, partition] : topics_[name].partitions) covered[number] = partition.asked;
  }
  const kafka::TopicDescription before = co_await admin_.topic(name);
  std::vector<kafka::TopicPartition> all;
  for (const kafka::PartitionDescription& one : before.partitions) all.push_back({name, one.partition});
  // Whatever precedes a record below the first marks is below the second ones.
  const std::vector<kafka::Watermarks> first = co_await admin_.all_watermarks(all);
  const std::vector<kafka::Watermarks> second = co_await admin_.all_watermarks(all);
  const kafka::TopicDescription after = co_await admin_.topic(name);
  if (all.empty() || after.partitions.size() != all.size()) co_return;
  const std::vector<kafka::PartitionOffset> commits = co_await admin_.committed(group_);
  const auto count = static_cast<std::int32_t>(all.size());
  KeyPlacement placement;
  if (has_foreign_records) placement = co_await observe_key_placement(admin_, name, count);
  {
    const std::lock_guard lock(mutex_);
    Topic& topic = topics_[name];
    if (!placement.observed) placement = topic.placement;
    if (topic.partition_count != count || topic.placement.rule != placement.rule) {
      if (topic.partition_count > 0) topic.settled_at = steady_now() + kStraySettleDelay;
      topic.partition_count = count;
      topic.placement = placement;
      topic.partitions.clear();
      topic.complete = false;
    }
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto commit = std::ranges::find(commits, all[i], &kafka::PartitionOffset::partition);
    // A single partition has no strays.
    if (count > 1)
      co_await scan(all[i], std::max(second[i].first, commit == commits.end() ? 0 : commit->offset), second[i].end);
    covered[all[i].partition] = std::max(covered[all[i].partition], first[i].end);
  }
  const std::lock_guard lock(mutex_);
  Topic& topic = topics_[name];
  for (const auto& [number, offset] : covered) topic.partitions[number].covered = offset;
  topic.complete = true;
}

Task<> MovedKeys::scan(kafka::TopicPartition where, std::int64_t committed, std::int64_t end) {
  std::int64_t next = 0;
  {
    const std::lock_guard lock(mutex_);
    Partition& partition = topics_[where.topic].partitions[where.partition];
    // The topic was re-created or truncated.
    if (end < partition.scanned) partition = {};
    if (std::exchange(partition.committed, committed) != committed) {
      std::erase_if(partition.strays, [committed](const auto& stray) { return stray.second < committed; });
    }
    next = std::max(partition.scanned, committed);
  }
  while (next < end) {
    const std::vector<kafka::Record> records = co_await admin_.read_range(where, next, end);
    next = records.empty() ? end : records.back().offset + 1;
    const std::lock_guard lock(mutex_);
    Topic& topic = topics_[where.topic];
    Partition& partition = topic.partitions[where.partition];
    for (const kafka::Record& record : records) {
      partition.latest = std::max(partition.latest, record.timestamp);
      if (!is_stray(topic, record)) continue;
      partition.strays[{std::hash<std::string>()(*record.key), partition.latest}] = record.offset;
      topic.settled_at = steady_now() + kStraySettleDelay;
    }
    if (next < end && partition.strays.size() >= kMaxStraysPerPartition) {
      log::warning("the backlog has too many events of moved keys; the remaining ones can be overtaken",
                   {{"partition", kafka::to_string(where)}, {"group", group_}});
      next = end;
    }
    partition.scanned = next;
  }
}

}  // namespace skerry::events::internal
