// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/broker/source_broker.h"

#include <algorithm>

#include "skerry/async/sleep.h"
#include "skerry/queue/internal/moved_tasks.h"

namespace skerry::platform::data_move {

using skerry::kafka::Record;
using skerry::kafka::TopicPartition;

Task<std::vector<Record>> SourceBroker::read_unchanged(TopicPartition partition, std::int64_t& next) const {
  // A read from the page cache does not suspend, and a signal must get its turn.
  co_await yield();
  next = std::max(next, log_->range(partition).first);
  Result<std::vector<Record>> records = co_await log_->read(partition, next).result();
  if (!records) {
    co_return std::move(records).error().annotate(
        fmt::format("cannot read {} in the source; restore a backup", to_string(partition)));
  }
  if (!records->empty()) next = records->back().offset + 1;
  co_return *std::move(records);
}

Task<> SourceBroker::survey(TopicPartition partition) {
  const skerry::kafka::Watermarks range = log_->range(partition);
  auto& moved = offsets_.partitions.try_emplace(partition, range.first, range.end).first->second;
  std::int64_t& largest = largest_record_bytes_[partition.topic];
  for (std::int64_t next = 0;;) {
    const std::vector<Record> records = co_await read_unchanged(partition, next);
    if (records.empty()) co_return;
    for (const Record& record : records) {
      moved.add(record.offset);
      events_.learn(record);
      largest = std::max(largest, static_cast<std::int64_t>(record.size_bytes()));
    }
  }
}

Task<> SourceBroker::open(std::string folder) {
  log_ = co_await platform::kafka::StoredLog::open(disk_, std::move(folder));
  for (const skerry::kafka::TopicSpec& topic : log_->topics()) {
    for (std::int32_t number = 0; number < topic.partitions; ++number) co_await survey({topic.name, number});
  }
  commits_ = log_->commits();
  for (auto& [group, commits] : commits_) {
    // Some clients commit -1 to say that they have no position.
    std::erase_if(commits, [](const skerry::kafka::PartitionOffset& commit) { return commit.offset < 0; });
    for (skerry::kafka::PartitionOffset& commit : commits) {
      events_.learn(group, commit);
      if (!queue::internal::move_progress(offsets_, commit)) events_.move(group, commit);
    }
  }
}

Task<std::vector<Record>> SourceBroker::read(TopicPartition partition, std::int64_t& next) const {
  std::vector<Record> records = co_await read_unchanged(std::move(partition), next);
  for (Record& record : records) {
    queue::internal::move_removal(offsets_, record);
    events_.move(record);
    // The producer would take 0 for the present time.
    if (record.timestamp == skerry::kafka::Timestamp()) record.timestamp += std::chrono::milliseconds(1);
  }
  co_return records;
}

}  // namespace skerry::platform::data_move
