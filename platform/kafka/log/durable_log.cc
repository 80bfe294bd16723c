// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/durable_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "platform/kafka/log/errors.h"
#include "platform/kafka/log/write_planner.h"
#include "skerry/base/check.h"
#include "skerry/base/ids.h"

namespace skerry::platform::kafka::log {
namespace {

using storage::Entry;
using End = disk::SegmentScan::End;

// The cap on LogOptions::segment_bytes: positions within a segment are 32-bit.
constexpr std::uint64_t kMaxSegmentBytes = std::uint64_t{1} << 30;

// Producer ids start at a random value, so that a producer from a previous store is not mistaken for a new one.
ProducerId first_producer_id() { return static_cast<ProducerId>(random_below(std::uint64_t{1} << 40)) << 16; }

// A segment holds at least this many times the size of its checkpoint before it is closed.
constexpr std::uint64_t kLeastCheckpointRatio = 4;

// Converts a disk error to a retriable Kafka error. Retrying helps if the disk was full.
Error for_clients(const Error& error) {
  if (error.code() == Code::kResourceExhausted)
    return kafka_error(ErrorCode::kKafkaStorageError,
                       "the disk is full ({}): free space on it, or delete records "
                       "or topics",
                       error.message());
  return kafka_error(ErrorCode::kKafkaStorageError, "the log cannot be written until the broker is restarted: {}",
                     error.message());
}

// The size of an entry's length prefix and batch header.
constexpr std::uint64_t kEntryOverheadBytes = 4 + kBatchHeadBytes;

}  // namespace

DurableLog::DurableLog(disk::Disk& disk, std::string directory, LogOptions options)
    : disk_(disk), directory_(std::move(directory)), options_(std::move(options)), state_(options_) {}

DurableLog::~DurableLog() = default;

// ---- recovery
//
// Opening scans the newest segment: its checkpoint restores the state at the start of the segment, and its other
// entries are applied one by one. For closed segments, only the run tables of the index files are read.

Result<std::unique_ptr<DurableLog>> DurableLog::open(disk::Disk& disk, std::string directory, LogOptions options) {
  std::unique_ptr<DurableLog> log(new DurableLog(disk, std::move(directory), std::move(options)));
  if (auto made = disk.create_directories(log->directory_); !made) return fail(std::move(made));
  if (auto recovered = log->recover(); !recovered) return fail(std::move(recovered));
  log->active_file_ = log->active_->reader();
  log->active_bytes_ = log->active_->bytes();
  log->active_checkpoint_bytes_ = log->active_->checkpoint_bytes();
  log->keep_reserve();
  return log;
}

Result<> DurableLog::recover() {
  std::vector<SealedSegment> segments;
  if (auto found = find_segments(segments); !found) return found;
  std::ranges::sort(segments, {}, &SealedSegment::first);
  for (const SealedSegment& segment : segments) sealed_.push_back(std::make_shared<const SealedSegment>(segment));
  // A crash may have interrupted the creation of the newest segment; if so, fall back to the previous one.
  for (int attempt = 0; attempt < 2 && !sealed_.empty(); ++attempt) {
    const SealedSegment newest = *sealed_.back();
    sealed_.pop_back();
    auto recovered = recover_from(newest);
    if (!recovered) return fail(std::move(recovered));
    if (*recovered) return {};
    if (auto removed = disk_.remove(newest.log_path); !removed) return removed;
  }
  if (!sealed_.empty()) return fail(damaged_segment(*sealed_.back(), "a newer segment is missing"));
  return begin_store();
}

Result<> DurableLog::find_segments(std::vector<SealedSegment>& segments) {
  auto names = disk_.list(directory_);
  if (!names) return fail(std::move(names));
  std::vector<SealedSegment> found;
  for (const std::string& name : *names) {
    if (is_leftover_name(name))
      if (auto removed = disk_.remove(directory_ + "/" + name); !removed) return removed;
    auto segment = parse_log_name(directory_, name);
    if (!segment) continue;
    auto size = disk_.size(segment->log_path);
    if (!size) return fail(std::move(size));
    segment->bytes = *size;
    found.push_back(*std::move(segment));
  }
  for (const SealedSegment& segment : found) {
    const auto supersedes = [&](const SealedSegment& other) { return is_superseded_by(segment, other); };
    if (std::ranges::none_of(found, supersedes)) {
      segments.push_back(segment);
    } else if (auto removed = disk_.remove(segment.log_path); !removed) {
      return removed;
    }
  }
  // Remove orphaned index files, left by an interrupted segment removal.
  for (const std::string& name : *names) {
    if (!is_index_name(name)) continue;
    const std::string path = directory_ + "/" + name;
    if (std::ranges::find(segments, path, &SealedSegment::index_path) != segments.end()) continue;
    if (auto removed = disk_.remove(path); !removed) return removed;
  }
  return {};
}

// Returns false if the segment has no complete checkpoint.
Result<bool> DurableLog::recover_from(SealedSegment newest) {
  auto bytes = disk_.read(newest.log_path, 0, std::numeric_limits<std::size_t>::max());
  if (!bytes) return fail(std::move(bytes));
  SegmentIndexBuilder index;
  std::optional<std::uint64_t> checkpoint_end;
  auto scan = scan_segment_file(*bytes, newest, [&](const auto& entry, std::uint32_t position) -> Result<> {
    if (!checkpoint_end) {
      const auto* first = std::get_if<Entry>(&entry);
      if (first == nullptr || !first->has_checkpoint())
        return fail(damaged_segment(newest, "a newer segment is missing"));
      checkpoint_end = position + 1 + first->ByteSizeLong();
      active_in_page_cache_ = first->checkpoint().in_page_cache();
      state_.restore(first->checkpoint());
      return attach_sealed();
    }
    const auto* batch = std::get_if<BatchEntry>(&entry);
    if (batch == nullptr) {
      state_.apply(std::get<Entry>(entry));
      return {};
    }
    const BatchLocation location = location_of(batch->head, position, batch->batch.size());
    // The limit may have been higher when this was written, and a forgotten producer's retry would be stored twice.
    const Timestamp keep_after = std::max(batch->head.appended_at, Timestamp()) - options_.limits.min_producer_idle;
    if (state_.apply(batch->head, location, keep_after) && index.add(batch->head.partition, location)) return {};
    return fail(damaged_segment(newest, "batches are out of order"));
  });
  if (!scan) return fail(std::move(scan));
  // Without syncs, a power failure can corrupt anything after the checkpoint; with syncs, only the last write can be
  // torn.
  const bool may_be_cut = checkpoint_end && active_in_page_cache_;
  if (scan->end == End::kCorrupt && !may_be_cut) return fail(damaged_segment(newest, scan->problem));
  if (!checkpoint_end) return false;
  if (auto complete = check_complete(); !complete) return fail(std::move(complete));
  auto active =
      ActiveSegment::reopen(disk_, std::move(newest), *scan, std::move(index), *checkpoint_end, options_.durability);
  if (!active) return fail(std::move(active));
  active_ = *std::move(active);
  if (auto synced = disk_.sync_directory(directory_); !synced) return fail(std::move(synced));
  return true;
}

Result<> DurableLog::attach_sealed() {
  for (const SegmentPointer& segment : sealed_) {
    auto runs = load_runs(disk_, *segment);
    if (!runs) return fail(std::move(runs));
    for (const RunSummary& run : *runs)
      if (PartitionLog* partition = state_.find(run.partition)) partition->attach({segment, run});
  }
  return {};
}

Result<> DurableLog::check_complete() {
  Result<> complete;
  state_.for_each_partition([&](const PartitionKey& key, PartitionLog& partition) {
    if (auto checked = partition.check_complete(); complete && !checked) complete = fail(missing(key, checked.error()));
  });
  return complete;
}

Error DurableLog::missing(const PartitionKey& key, const Error& error) const {
  return Error::data_loss(
      "the log in {} is damaged: in topic {}, partition {}, {} because a segment file no longer exists; restore the "
      "data directory from a backup",
      directory_, state_.find_topic(key.topic)->topic.name, key.partition, error.message());
}

Result<> DurableLog::begin_store() {
  state_.begin_producer_ids(first_producer_id());
  active_in_page_cache_ = options_.durability == Durability::kPageCache;
  auto active = ActiveSegment::create(disk_, directory_, 1, encode_checkpoint(), options_.durability, write_broken_);
  if (!active) return fail(std::move(active));
  active_ = *std::move(active);
  return {};
}

// ---- planning writes

WritePlan DurableLog::prepare(Commits commits, Timestamp now) const {
  WritePlan plan;
  WritePlanner planner(state_, options_.limits, full_topics_, now, plan);
  for (const auto& commit : commits) planner.add(*commit);
  plan.commits = std::move(commits);
  if (!plan.entries.empty() && (plan.closes_segment || wants_new_segment())) plan.checkpoint = encode_checkpoint();
  return plan;
}

std::string DurableLog::encode_checkpoint() const {
  Entry entry;
  *entry.mutable_checkpoint() = state_.checkpoint();
  entry.mutable_checkpoint()->set_in_page_cache(options_.durability == Durability::kPageCache);
  return encode_entry(entry);
}

bool DurableLog::wants_new_segment() const {
  if (active_in_page_cache_ != (options_.durability == Durability::kPageCache)) return true;
  const std::uint64_t wanted =
      std::max(std::min(options_.segment_bytes, kMaxSegmentBytes), kLeastCheckpointRatio * active_checkpoint_bytes_);
  return active_bytes_ - active_checkpoint_bytes_ >= wanted;
}

// ---- writing

void DurableLog::write(WritePlan& plan) {
  if (plan.entries.empty()) return;
  if (plan.checkpoint) {
    plan.written = begin_segment(plan);
    // If there is no room for a new segment, entries that free space go to the old one.
    const bool full = !plan.written && plan.written.error().code() == Code::kResourceExhausted;
    if (!plan.written && !(full && plan.frees_space)) return;
  }
  plan.written = write_entries(plan);
  const bool full = !plan.written && plan.written.error().code() == Code::kResourceExhausted;
  if (full && plan.frees_space && disk_.remove(reserve_path(directory_))) plan.written = write_entries(plan);
}

Result<> DurableLog::begin_segment(WritePlan& plan) {
  if (write_broken_ || active_->broken()) return fail(Error::internal("an earlier write failed"));
  // Recovery assumes that a closed segment is complete.
  if (auto synced = active_->sync(); !synced) return synced;
  auto fresh = ActiveSegment::create(disk_, directory_, active_->number() + 1, *plan.checkpoint, options_.durability,
                                     write_broken_);
  if (!fresh) return fail(std::move(fresh));
  plan.sealed = active_->seal();
  active_ = *std::move(fresh);
  return {};
}

Result<> DurableLog::write_entries(WritePlan& plan) {
  if (write_broken_) return fail(Error::internal("an earlier write failed"));
  auto locations = active_->write(plan.entries);
  if (!locations) return fail(std::move(locations));
  plan.locations = *std::move(locations);
  return {};
}

std::vector<PartitionKey> DurableLog::finish(WritePlan& plan) {
  std::vector<PartitionKey> changed;
  if (plan.sealed) {
    install(*plan.sealed);
    active_in_page_cache_ = options_.durability == Durability::kPageCache;
  }
  active_file_ = active_->reader();
  active_bytes_ = active_->bytes();
  active_checkpoint_bytes_ = active_->checkpoint_bytes();
  broken_ = write_broken_ || active_->broken();
  if (plan.written) {
    apply(plan, changed);
    return changed;
  }
  // Duplicates fail too: the original may be part of this plan, and a duplicate of an older batch is safe to resend.
  for (const auto& commit : plan.commits)
    if (*commit->outcome) commit->outcome.emplace(fail(for_clients(plan.written.error())));
  return changed;
}

void DurableLog::apply(WritePlan& plan, std::vector<PartitionKey>& changed) {
  auto location = plan.locations.begin();
  for (std::size_t i = 0; i < plan.entries.size(); ++i) {
    const StoredEntry& stored = plan.entries[i];
    if (stored.batch_head) {
      SKERRY_CHECK(state_.apply(*stored.batch_head, *location++), "a written batch must apply at its planned offset");
      if (changed.empty() || changed.back() != stored.batch_head->partition)
        changed.push_back(stored.batch_head->partition);
    } else {
      for (const PartitionKey& key : state_.apply(std::get<Entry>(plan.writers[i]->change))) changed.push_back(key);
    }
  }
}

void DurableLog::install(const SealedRuns& sealed) {
  sealed_.push_back(sealed.segment);
  for (const RunSummary& run : sealed.runs)
    if (PartitionLog* partition = state_.find(run.partition)) partition->seal({sealed.segment, run});
}

std::uint64_t DurableLog::size_bytes() const {
  std::uint64_t bytes = active_bytes_;
  for (const SegmentPointer& segment : sealed_) bytes += segment->bytes;
  return bytes;
}

// ---- retention and reclaiming space

std::optional<storage::Entry> DurableLog::retention(Timestamp now) {
  RetentionPlan plan = plan_retention(state_, options_, now);
  full_topics_ = std::move(plan.full_topics);
  if (plan.starts.starts_size() == 0) return std::nullopt;
  storage::Entry entry;
  *entry.mutable_set_log_starts() = std::move(plan.starts);
  return entry;
}

CleaningPlan DurableLog::plan_cleaning() {
  CleaningPlan plan{.removed = std::exchange(doomed_, {})};
  std::unordered_map<const SealedSegment*, std::uint64_t> live_bytes;
  state_.for_each_partition([&](const PartitionKey&, const PartitionLog& partition) {
    for (const Run& run : partition.runs())
      live_bytes[run.segment.get()] += run.summary.bytes + run.summary.batches * kEntryOverheadBytes;
  });
  std::erase_if(sealed_, [&](const SegmentPointer& segment) {
    if (live_bytes.contains(segment.get())) return false;
    plan.removed.push_back(segment);
    return true;
  });
  std::vector<SegmentUse> uses;
  for (const SegmentPointer& segment : sealed_) uses.push_back({segment->bytes, live_bytes[segment.get()]});
  const auto range = choose_rewriting(uses, std::min(options_.segment_bytes, kMaxSegmentBytes));
  if (!range) return plan;
  for (std::size_t i = range->begin; i < range->end; ++i) plan.rewritten.push_back(sealed_[i]);
  add_log_starts(plan);
  return plan;
}

void DurableLog::add_log_starts(CleaningPlan& plan) {
  state_.for_each_partition([&](const PartitionKey& key, const PartitionLog& partition) {
    plan.log_starts.emplace(key, partition.log_start());
  });
}

Result<> DurableLog::clean(CleaningPlan& plan) {
  keep_reserve();
  // A failed removal does not prevent other segments from being rewritten.
  Result<> removed;
  if (!plan.removed.empty()) removed = remove_segments(disk_, directory_, plan.removed);
  if (removed) plan.removed.clear();
  if (plan.rewritten.empty()) return removed;
  const auto lives = [&](const PartitionKey& partition, Offset last_offset) {
    const auto start = plan.log_starts.find(partition);
    return start != plan.log_starts.end() && last_offset >= start->second;
  };
  auto fresh = rewrite_segments(disk_, directory_, plan.rewritten, lives, plan.replace);
  if (!fresh) return fail(std::move(fresh));
  plan.fresh = *std::move(fresh);
  return removed;
}

bool DurableLog::finish_cleaning(CleaningPlan& plan) {
  doomed_ = std::move(plan.removed);
  if (!plan.fresh) return false;
  std::unordered_map<PartitionKey, const RunSummary*, PartitionKeyHash> runs;
  for (const RunSummary& run : plan.fresh->runs) runs.emplace(run.partition, &run);
  state_.for_each_partition([&](const PartitionKey& key, PartitionLog& partition) {
    const auto run = runs.find(key);
    std::optional<Run> fresh;
    if (run != runs.end()) fresh = Run{plan.fresh->segment, *run->second};
    partition.replace(plan.rewritten, std::move(fresh));
  });
  // The rewritten segments are adjacent, and the list has only been appended to since planning.
  const auto place = std::ranges::find(sealed_, plan.rewritten.front());
  *place = plan.fresh->segment;
  sealed_.erase(place + 1, place + static_cast<std::ptrdiff_t>(plan.rewritten.size()));
  doomed_.insert(doomed_.end(), plan.rewritten.begin(), plan.rewritten.end());
  return true;
}

// ---- compaction

std::optional<storage::Entry> DurableLog::segment_roll(Timestamp now) const {
  for (const auto& [name, topic] : state_.topics()) {
    if (!topic.config.compaction) continue;
    for (const PartitionLog& partition : topic.partitions) {
      if (!needs_new_segment(partition, *topic.config.compaction, now)) continue;
      Entry entry;
      entry.mutable_checkpoint();
      return entry;
    }
  }
  return std::nullopt;
}

Compaction DurableLog::plan_compaction(Timestamp now) {
  std::erase_if(compacted_, [&](const auto& entry) { return state_.find(entry.first) == nullptr; });
  std::vector<Compaction::Partition> due;
  state_.for_each_partition([&](const PartitionKey& key, const PartitionLog& partition) {
    const std::optional<CompactionConfig>& config = state_.find_topic(key.topic)->config.compaction;
    if (!config || !needs_compaction(partition, *config, compacted_[key], now)) return;
    due.push_back({key, *config, {partition.runs().begin(), partition.runs().end()}, compacted_[key]});
  });
  std::ranges::sort(due, {}, [](const Compaction::Partition& partition) { return partition.progress.compacted_at; });
  return {disk_, std::move(due), options_.limits.max_compaction_key_bytes, now};
}

CleaningPlan DurableLog::plan_cleaning(const Compaction& pass, SegmentPointer segment) {
  CleaningPlan plan{.removed = std::exchange(doomed_, {}), .rewritten = {std::move(segment)}};
  plan.replace = [&pass](BatchHead& head, std::string_view batch) { return pass.replace(head, batch); };
  add_log_starts(plan);
  return plan;
}

void DurableLog::finish_compaction(const Compaction& pass) {
  for (const Compaction::Partition& partition : pass.partitions()) compacted_[partition.key] = partition.progress;
}

void DurableLog::keep_reserve() {
  const std::string path = reserve_path(directory_);
  const auto size = disk_.size(path);
  if (size && *size >= options_.reserve_bytes) return;
  if (size) std::ignore = disk_.remove(path);
  auto file = disk_.create(path);
  // On a full disk, go without a reserve until the next attempt.
  if (file && !(*file)->reserve(options_.reserve_bytes)) std::ignore = disk_.remove(path);
}

}  // namespace skerry::platform::kafka::log
