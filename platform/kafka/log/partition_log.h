// SPDX-License-Identifier: Apache-2.0
//
// PartitionLog locates the records of one partition: per batch in the active segment, and per run in closed segments
// (segment_index.h). Pure: it refers to segments but never reads them.
//
//   PartitionLog partition(0, 0);
//   partition.append(location);                 // durable now; the high watermark moves
//   if (const Run* run = partition.run_with(offset)) ... else for (auto& batch : partition.recent_from(offset)) ...
//
// Invariants: log_start <= next_offset. The runs and then the recent batches hold the offsets from log_start (and what
// is before it in the same run or batch) to next_offset without a gap. A batch also covers the offsets of the batches
// directly before it that compaction has removed.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "platform/kafka/log/segment_index.h"
#include "platform/kafka/log/topic_config.h"
#include "platform/kafka/log/types.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::log {

/// A closed segment. Its files never change; one that is rewritten becomes another segment with other files.
struct SealedSegment {
  /// The range of segment numbers covered; more than one after a merge.
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  /// Number of times the contents have been rewritten.
  std::uint32_t generation = 0;
  std::uint64_t bytes = 0;
  std::string log_path;
  std::string index_path;
};
using SegmentPointer = std::shared_ptr<const SealedSegment>;

struct Run {
  SegmentPointer segment;
  RunSummary summary;
};

class PartitionLog {
 public:
  PartitionLog(Offset log_start, Offset next_offset) : log_start_(log_start), next_offset_(next_offset) {}

  Offset log_start() const { return log_start_; }
  Offset next_offset() const { return next_offset_; }
  /// Total size of the runs and batches with records at or after the log start.
  std::uint64_t bytes() const { return bytes_; }

  /// The next batch, in the newest segment. Precondition: it begins at next_offset().
  void append(const BatchLocation& batch);
  /// Replaces the recent batches with `run` after the newest segment is sealed.
  void seal(Run run);
  /// Recovery: adds a run from the next sealed segment, skipping dead runs. A gap before it is allowed if a later entry
  /// moves the log start past the gap.
  void attach(Run run);
  /// Final recovery check: fails with DataLoss if records at or after the log start are missing.
  Result<> check_complete() const;
  /// Replaces rewritten segments; `run` is this partition's remaining data in the new segment.
  void replace(std::span<const SegmentPointer> old_segments, std::optional<Run> run);

  /// The log start never decreases and never exceeds next_offset().
  void set_log_start(Offset offset);
  /// Returns the log start after time and size retention. Sealed segments are evaluated run by run.
  Offset retention_start(const EffectiveConfig& config, Timestamp now) const;

  /// Returns the run containing the offset, or null (then use recent_from).
  const Run* run_with(Offset offset) const;
  /// The recent batches, starting with the one containing the offset. Valid until the log changes.
  std::span<const BatchLocation> recent_from(Offset offset) const;
  const std::deque<Run>& runs() const { return runs_; }
  std::span<const BatchLocation> recent() const { return recent_; }
  /// Bytes from the offset on, counted up to `limit`; runs count as a whole.
  std::uint64_t bytes_from(Offset offset, std::uint64_t limit) const;

 private:
  Offset log_start_;
  Offset next_offset_;
  std::uint64_t bytes_ = 0;
  std::deque<Run> runs_;
  std::vector<BatchLocation> recent_;
};

}  // namespace skerry::platform::kafka::log
