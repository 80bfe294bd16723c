// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/compaction.h"

#include <algorithm>
#include <utility>

#include "platform/kafka/log/batch_reader.h"
#include "platform/kafka/log/segment_file.h"
#include "platform/kafka/protocol/compression.h"
#include "platform/kafka/protocol/records.h"

namespace skerry::platform::kafka::log {
namespace {

using protocol::RecordBatch;
using protocol::RecordView;

// Keeps the delete horizon far from overflow.
constexpr std::chrono::milliseconds kLongestDeleteRetention = std::chrono::years(1000);

using VisitRecords = std::function<void(const RecordBatch& batch, std::vector<RecordView> records)>;

// A batch whose records cannot be decoded is passed over, and so stays as it is. Only a topic that was not compacted
// at the time can have accepted such a batch.
Result<> with_records(std::string_view bytes, const VisitRecords& visit) {
  const Result<RecordBatch> batch = RecordBatch::parse(bytes);
  if (!batch || !batch->has_valid_checksum())
    return fail(Error::data_loss("the batch at offset {} does not match its checksum", placed_at(bytes)));
  const auto plain = protocol::decompress(batch->compression(), batch->records(), protocol::kMaxDecompressedBytes);
  if (!plain) return {};
  protocol::RecordReader reader(*batch, *plain);
  std::vector<RecordView> records;
  while (const std::optional<RecordView> record = reader.next()) records.push_back(*record);
  if (reader.finish()) visit(*batch, std::move(records));
  return {};
}

// What compaction leaves of a batch.
struct Remainder {
  std::vector<RecordView> records;
  std::optional<std::int64_t> delete_horizon;  // set if there are tombstones
  bool is_changed = false;
};

// As in Kafka, a tombstone's retention counts from the first pass that sees it. A consumer that read the deleted value
// before that pass therefore has delete.retention.ms to reach the tombstone.
Remainder remainder_of(const RecordBatch& batch, std::vector<RecordView> records, const KeyMap& keys,
                       const CompactionConfig& config, Timestamp now) {
  const std::optional<std::int64_t> horizon = batch.delete_horizon();
  const bool has_expired = horizon && *horizon <= to_milliseconds(now);
  const std::size_t removed = std::erase_if(records, [&](const RecordView& record) {
    return !record.key || keys.has_newer(*record.key, record.offset) || (!record.value && has_expired);
  });
  Remainder remainder{.records = std::move(records), .delete_horizon = std::nullopt};
  if (std::ranges::any_of(remainder.records, [](const RecordView& record) { return !record.value; })) {
    const Timestamp later = now + std::min(config.delete_retention, kLongestDeleteRetention);
    remainder.delete_horizon = horizon.value_or(to_milliseconds(later));
  }
  remainder.is_changed = removed > 0 || (remainder.delete_horizon && !horizon);
  return remainder;
}

void make_due(CompactionProgress& progress, Timestamp time) {
  progress.due_at = std::min(progress.due_at.value_or(time), time);
}

}  // namespace

Compaction::Compaction(disk::Disk& disk, std::vector<Partition> partitions, std::size_t max_key_bytes, Timestamp now)
    : disk_(&disk), partitions_(std::move(partitions)), max_key_bytes_(max_key_bytes), now_(now) {
  if (!is_surveyed()) begin_partition();
}

void Compaction::begin_partition() {
  Partition& partition = partitions_[current_];
  surveys_.emplace(partition.key, Survey{.partition = current_});
  partition.progress.due_at.reset();
  partition.progress.compacted_at = now_;
  step_ = 0;
  has_all_keys_ = false;
}

Result<> Compaction::survey_next() {
  const Partition& partition = partitions_[current_];
  const std::size_t runs = partition.runs.size();
  if (const std::size_t step = step_++; step < 2 * runs) {
    const Run& run = partition.runs[step % runs];
    return step < runs ? collect_keys(run) : find_changes(run);
  }
  earlier_key_bytes_ += surveys_.at(partition.key).keys.bytes();
  ++current_;
  if (earlier_key_bytes_ > max_key_bytes_) partitions_.resize(current_);
  if (!is_surveyed()) begin_partition();
  return {};
}

Result<> Compaction::read_run(const Run& run, const std::function<bool(const BatchLocation&)>& wanted,
                              const std::function<Result<>(std::string_view batch)>& visit) {
  auto batches = load_batches(*disk_, run);
  if (!batches) return fail(std::move(batches));
  auto file = disk_->open_reader(run.segment->log_path);
  if (!file) return fail(std::move(file));
  std::string bytes;
  for (const BatchLocation& batch : *batches) {
    if (!wanted(batch)) continue;
    bytes.clear();
    if (auto read = read_batches(**file, {&batch, 1}, bytes); !read) return read;
    if (auto visited = visit(bytes); !visited) return fail(damaged_segment(*run.segment, visited.error().message()));
  }
  return {};
}

// Moves clean_end over the dirty batches, up to the first one that is too young or finds the memory full.
Result<> Compaction::collect_keys(const Run& run) {
  Partition& partition = partitions_[current_];
  CompactionProgress& progress = partition.progress;
  if (has_all_keys_ || run.summary.last_offset < progress.clean_end) return {};
  KeyMap& keys = surveys_.at(partition.key).keys;
  const auto wanted = [&](const BatchLocation& batch) {
    if (has_all_keys_ || batch.last_offset() < progress.clean_end) return false;
    const bool is_full = earlier_key_bytes_ + keys.bytes() > max_key_bytes_;
    if (is_full) make_due(progress, now_);
    has_all_keys_ = is_full || is_too_young(batch.max_timestamp, partition.config, now_);
    if (!has_all_keys_) progress.clean_end = batch.last_offset() + 1;
    return !has_all_keys_;
  };
  return read_run(run, wanted, [&](std::string_view bytes) {
    return with_records(bytes, [&](const RecordBatch&, const std::vector<RecordView>& records) {
      for (const RecordView& record : records)
        if (record.key) keys.add(*record.key, record.offset);
    });
  });
}

Result<> Compaction::find_changes(const Run& run) {
  Partition& partition = partitions_[current_];
  if (run.summary.first_offset >= partition.progress.clean_end) return {};
  const KeyMap& keys = surveys_.at(partition.key).keys;
  const auto wanted = [&](const BatchLocation& batch) { return batch.last_offset() < partition.progress.clean_end; };
  return read_run(run, wanted, [&](std::string_view bytes) {
    return with_records(bytes, [&](const RecordBatch& batch, std::vector<RecordView> records) {
      const Remainder remainder = remainder_of(batch, std::move(records), keys, partition.config, now_);
      if (remainder.is_changed) segments_.emplace(run.segment->first, run.segment);
      if (remainder.delete_horizon) make_due(partition.progress, from_milliseconds(*remainder.delete_horizon));
    });
  });
}

std::vector<SegmentPointer> Compaction::segments() const {
  std::vector<SegmentPointer> segments;
  for (const auto& [number, segment] : segments_) segments.push_back(segment);
  return segments;
}

Result<std::optional<std::string>> Compaction::replace(BatchHead& head, std::string_view batch) const {
  std::optional<std::string> replacement;
  const auto survey = surveys_.find(head.partition);
  if (survey == surveys_.end()) return replacement;
  const Partition& partition = partitions_[survey->second.partition];
  if (head.last_offset() >= partition.progress.clean_end) return replacement;
  Result<> read = with_records(batch, [&](const RecordBatch& parsed, std::vector<RecordView> records) {
    const Remainder remainder = remainder_of(parsed, std::move(records), survey->second.keys, partition.config, now_);
    if (!remainder.is_changed) return;
    replacement = protocol::rewrite_batch(parsed, remainder.records, remainder.delete_horizon);
    // Without records there is nothing to retain or to find by time. Without timestamps, the append time stays.
    const std::int64_t newest = remainder.records.empty() ? 0 : RecordBatch::parse(*replacement)->max_timestamp();
    if (newest >= 0) head.max_timestamp = from_milliseconds(newest);
  });
  if (!read) return fail(std::move(read));
  return replacement;
}

}  // namespace skerry::platform::kafka::log
