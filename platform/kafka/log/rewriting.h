// SPDX-License-Identifier: Apache-2.0
//
// Reclaims disk space. All partitions share the segments, so a segment mixes deleted and live records, and one quiet
// topic could pin the space of all. Segments with much dead data are rewritten with only their live batches. Adjacent
// segments are merged, which also keeps the segment count low.
//
//   if (auto range = choose_rewriting(uses, segment_bytes)) rewrite_segments(disk, "data", segments_in(*range), lives);
//
// The policy is pure; rewriting blocks.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "platform/kafka/log/active_segment.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::kafka::log {

/// This many small adjacent segments are merged even if all their data is live.
inline constexpr std::size_t kMergedSegments = 8;

struct SegmentUse {
  std::uint64_t bytes = 0;
  std::uint64_t live_bytes = 0;
};

struct SegmentRange {
  std::size_t begin = 0;
  std::size_t end = 0;
  friend bool operator==(const SegmentRange&, const SegmentRange&) = default;
};

/// Chooses adjacent segments to merge, if any: at least half their bytes are dead or there are at least
/// kMergedSegments, and the live data fits in one segment. `uses` lists the sealed segments, oldest first, except fully
/// dead ones, which are simply deleted.
std::optional<SegmentRange> choose_rewriting(std::span<const SegmentUse> uses, std::uint64_t segment_bytes);

/// Whether a batch must be kept.
using BatchLives = std::function<bool(const PartitionKey& partition, Offset last_offset)>;

/// Returns the bytes that replace a live batch, or nullopt to keep it unchanged. May change the head's timestamp.
using ReplaceBatch = std::function<Result<std::optional<std::string>>(BatchHead& head, std::string_view batch)>;

/// Durably writes the live batches of adjacent segments into a new segment, keeping the old ones. A batch without
/// records is dropped if a later batch of its partition can cover its offsets. Creates nothing on failure. Errors:
/// DataLoss for a corrupt segment; disk errors.
Result<SealedRuns> rewrite_segments(disk::Disk& disk, const std::string& directory,
                                    std::span<const SegmentPointer> segments, const BatchLives& lives,
                                    const ReplaceBatch& replace = nullptr);

/// Deletes the files of obsolete segments. Missing files are ignored.
Result<> remove_segments(disk::Disk& disk, const std::string& directory, std::span<const SegmentPointer> segments);

}  // namespace skerry::platform::kafka::log
