// SPDX-License-Identifier: Apache-2.0
//
// DurableLog combines the state, the active segment and the closed segments. Slow operations have three steps, so that
// a caller that shares the state between tasks holds its lock only for the short ones:
//
//   WritePlan plan = log.prepare(commits, now);        // locked: validates changes and assigns offsets
//   log.write(plan);                                   // blocks on the disk, touches no state
//   std::vector<PartitionKey> changed = log.finish(plan);   // locked: applies durable changes, sets outcomes
//
// Only one write plan may be in progress. Cleaning follows the same pattern and may run concurrently. To read, use
// state() and a BatchReader.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "platform/kafka/log/active_segment.h"
#include "platform/kafka/log/batch_reader.h"
#include "platform/kafka/log/commit.h"
#include "platform/kafka/log/compaction.h"
#include "platform/kafka/log/log_state.h"
#include "platform/kafka/log/retention.h"
#include "platform/kafka/log/rewriting.h"
#include "platform/kafka/log/types.h"
#include "platform/kafka/log_options.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::kafka::log {

/// A file of LogOptions::reserve_bytes bytes, removed when the disk has no room for an entry that frees space.
inline std::string reserve_path(const std::string& directory) { return directory + "/reserve"; }

struct CleaningPlan {
  std::vector<SegmentPointer> removed;    // no live data; after clean(), those whose files still exist
  std::vector<SegmentPointer> rewritten;  // adjacent segments to merge
  std::unordered_map<PartitionKey, Offset, PartitionKeyHash> log_starts;
  ReplaceBatch replace = nullptr;  // set by compaction
  // Set by clean().
  std::optional<SealedRuns> fresh;
};

class DurableLog {
 public:
  /// Opens or creates the log in the directory. Blocks. Errors as for LogStore::open. The disk must outlive the log.
  static Result<std::unique_ptr<DurableLog>> open(disk::Disk& disk, std::string directory, LogOptions options);
  ~DurableLog();
  DurableLog(const DurableLog&) = delete;
  DurableLog& operator=(const DurableLog&) = delete;

  const LogState& state() const { return state_; }

  // ---- writing, one plan at a time

  WritePlan prepare(Commits commits, Timestamp now) const;
  void write(WritePlan& plan);
  /// Returns the partitions whose readers must be woken. Sets every commit's outcome, but not its event.
  std::vector<PartitionKey> finish(WritePlan& plan);

  // ---- cleaning, one plan at a time, concurrent with writing

  /// Returns the entry to commit to apply retention at `now`, or nullopt if there is nothing to delete. Also decides
  /// which topics refuse records until the next call.
  std::optional<storage::Entry> retention(Timestamp now);
  void forget_idle_producers(Timestamp since) { state_.forget_idle_producers(since); }
  CleaningPlan plan_cleaning();
  /// Does blocking I/O without touching the state. Failures are reported in the result and retried in a later round.
  Result<> clean(CleaningPlan& plan);
  /// Call after clean(), even if it failed. Returns true if another round should follow immediately: the next plan
  /// removes the files of rewritten segments.
  bool finish_cleaning(CleaningPlan& plan);

  // ---- compaction, in place of a round of cleaning

  /// Returns the entry to commit to close the newest segment, if a compacted partition waits for that.
  std::optional<storage::Entry> segment_roll(Timestamp now) const;
  /// A pass over the partitions that need one, longest waiting first.
  Compaction plan_compaction(Timestamp now);
  /// The plan for one of the surveyed pass's segments; continue with clean(). The pass must outlive the plan.
  CleaningPlan plan_cleaning(const Compaction& pass, SegmentPointer segment);
  /// Call only if all of the pass's segments were rewritten.
  void finish_compaction(const Compaction& pass);

  // ---- status as of the last finished plan

  const FilePointer& active_file() const { return active_file_; }
  /// True when no plan will ever succeed.
  bool broken() const { return broken_; }
  std::size_t segments() const { return sealed_.size() + 1; }
  std::uint64_t size_bytes() const;

 private:
  DurableLog(disk::Disk& disk, std::string directory, LogOptions options);
  // Recovery.
  Result<> recover();
  Result<> find_segments(std::vector<SealedSegment>& segments);
  Result<bool> recover_from(SealedSegment newest);
  Result<> attach_sealed();
  Result<> check_complete();
  Error missing(const PartitionKey& key, const Error& error) const;
  Result<> begin_store();
  void keep_reserve();

  std::string encode_checkpoint() const;
  bool wants_new_segment() const;
  Result<> begin_segment(WritePlan& plan);
  Result<> write_entries(WritePlan& plan);
  void apply(WritePlan& plan, std::vector<PartitionKey>& changed);
  void install(const SealedRuns& sealed);
  void add_log_starts(CleaningPlan& plan);

  disk::Disk& disk_;
  const std::string directory_;
  const LogOptions options_;
  LogState state_;
  std::vector<SegmentPointer> sealed_;  // ascending
  // Obsolete segments whose files have not been deleted yet.
  std::vector<SegmentPointer> doomed_;
  std::unordered_map<PartitionKey, CompactionProgress, PartitionKeyHash> compacted_;
  FullTopics full_topics_;
  FilePointer active_file_;
  std::uint64_t active_bytes_ = 0;
  std::uint64_t active_checkpoint_bytes_ = 0;
  bool broken_ = false;
  bool active_in_page_cache_ = false;  // mode in which the newest segment was created

  std::unique_ptr<ActiveSegment> active_;  // after open, used only by write()
  bool write_broken_ = false;
};

}  // namespace skerry::platform::kafka::log
