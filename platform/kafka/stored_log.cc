// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/stored_log.h"

#include <utility>

#include "platform/kafka/log/log_store.h"
#include "platform/kafka/protocol/compression.h"
#include "platform/kafka/protocol/records.h"

namespace skerry::platform::kafka {
namespace {

using skerry::kafka::Record;

constexpr std::size_t kMaxSliceBytes = std::size_t{1} << 20;
// Compressed batches hold far more than their size says.
constexpr std::size_t kMaxSliceRecords = 5'000;

Result<> add_records(const protocol::RecordBatch& batch, const skerry::kafka::TopicPartition& partition,
                     std::int64_t from, std::vector<Record>& records) {
  if (!batch.has_valid_checksum()) {
    return fail(Error::data_loss("the records at offset {} do not match their checksum", batch.base_offset()));
  }
  Result<std::string> bytes =
      protocol::decompress(batch.compression(), batch.records(), protocol::kMaxDecompressedBytes);
  if (!bytes) return fail(std::move(bytes));
  const bool has_append_time = batch.timestamp_type() == protocol::TimestampType::kLogAppendTime;
  protocol::RecordReader reader(batch, *bytes);
  while (const std::optional<protocol::RecordView> view = reader.next()) {
    if (view->offset < from) continue;
    Record record{.topic = partition.topic, .partition = partition.partition, .offset = view->offset};
    if (view->key) record.key.emplace(*view->key);
    if (view->value) record.value.emplace(*view->value);
    for (auto& [name, value] : protocol::headers_of(*view)) {
      record.headers.push_back({std::move(name), std::move(value).value_or("")});
    }
    record.timestamp = log::from_milliseconds(has_append_time ? batch.max_timestamp() : view->timestamp);
    records.push_back(std::move(record));
  }
  return reader.finish();
}

}  // namespace

StoredLog::StoredLog(std::unique_ptr<log::LogStore> store) : store_(std::move(store)) {}

StoredLog::~StoredLog() = default;

Task<std::unique_ptr<StoredLog>> StoredLog::open(disk::Disk& disk, std::string directory) {
  std::unique_ptr<log::LogStore> store = co_await log::LogStore::open(disk, directory + "/log", {});
  co_return std::unique_ptr<StoredLog>(new StoredLog(std::move(store)));
}

std::vector<skerry::kafka::TopicSpec> StoredLog::topics() const {
  std::vector<skerry::kafka::TopicSpec> topics;
  for (log::Topic& topic : store_->topics()) {
    topics.push_back(
        {.name = std::move(topic.name), .partitions = topic.partitions, .config = std::move(topic.configs)});
  }
  return topics;
}

skerry::kafka::Watermarks StoredLog::range(const skerry::kafka::TopicPartition& partition) const {
  const log::PartitionState state = *store_->state({partition.topic, partition.partition});
  return {state.log_start_offset, state.high_watermark};
}

std::map<std::string, std::vector<skerry::kafka::PartitionOffset>> StoredLog::commits() const {
  std::map<std::string, std::vector<skerry::kafka::PartitionOffset>> commits;
  for (const std::string& group : store_->groups()) {
    for (const auto& [partition, commit] : store_->committed(group)) {
      commits[group].push_back({{partition.topic, partition.partition}, commit.offset, commit.metadata});
    }
  }
  return commits;
}

bool StoredLog::has_users() const { return !store_->users().empty(); }

Task<std::vector<Record>> StoredLog::read(skerry::kafka::TopicPartition partition, std::int64_t from) const {
  std::vector<Record> records;
  // Compaction can leave batches without records.
  for (const std::int64_t end = range(partition).end; records.empty() && from < end;) {
    const log::Slice slice = co_await store_->read(
        {.partition = {partition.topic, partition.partition}, .offset = from, .max_bytes = kMaxSliceBytes});
    if (slice.records.empty()) break;
    for (std::string_view rest = slice.records; !rest.empty() && records.size() < kMaxSliceRecords;) {
      const protocol::RecordBatch batch = co_await protocol::RecordBatch::parse(rest);
      co_await add_records(batch, partition, from, records);
      from = batch.last_offset() + 1;
      rest.remove_prefix(batch.size());
    }
  }
  co_return records;
}

}  // namespace skerry::platform::kafka
