// SPDX-License-Identifier: Apache-2.0
//
// Segment files: naming, scanning, and the index file that accompanies a closed segment.
//
//   0000000000000007-0000000000000007-00000000.log      segment 7, as it was written
//   0000000000000003-0000000000000006-00000002.log      what is left of segments 3 to 6, after a second rewriting
//   0000000000000003-0000000000000006-00000002.index
//
// A segment uses the write-ahead log format (skerry/disk/wal_format.h), with entries numbered from the segment number
// times 2^32. A new segment starts with a checkpoint; a rewritten one holds only batches. Only the newest segment is
// ever modified: rewriting creates a file under a unique name. All calls block.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "platform/kafka/log/entry.h"
#include "platform/kafka/log/partition_log.h"
#include "platform/kafka/log/segment_index.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"
#include "skerry/disk/wal_format.h"

namespace skerry::platform::kafka::log {

/// Returns a segment with only the fields encoded in its file name; sizes and positions are unset.
SealedSegment segment_named(const std::string& directory, std::uint64_t first, std::uint64_t last,
                            std::uint32_t generation);
/// Parses a log file name; nullopt for any other file.
std::optional<SealedSegment> parse_log_name(const std::string& directory, std::string_view name);
/// True for unneeded files that a crash may leave behind.
bool is_leftover_name(std::string_view name);
bool is_index_name(std::string_view name);
/// True when `other` holds everything that `segment` does, and is the newer of the two.
bool is_superseded_by(const SealedSegment& segment, const SealedSegment& other);

/// The number of a segment's first entry.
std::uint64_t first_entry_of(std::uint64_t segment);

/// Called for each entry with its position in the file; for a batch, with that of the batch. An error ends the scan.
using VisitStored =
    std::function<Result<>(const std::variant<BatchEntry, storage::Entry>& entry, std::uint32_t position)>;
/// Scans a segment's bytes. Propagates errors from `visit`; fails with DataLoss for an invalid entry.
Result<disk::SegmentScan> scan_segment_file(std::string_view bytes, const SealedSegment& segment,
                                            const VisitStored& visit);

/// Computes a batch's index location, identically for writes and scans.
BatchLocation location_of(const BatchHead& head, std::uint32_t position, std::size_t size);

/// Builds the index by scanning a sealed segment, which must be intact. Errors: DataLoss.
Result<SegmentIndexBuilder> index_segment(disk::Disk& disk, const SealedSegment& segment);
/// Writes the index file. Not synced, because it can be rebuilt.
Result<> write_index(disk::Disk& disk, const SealedSegment& segment, const BuiltIndex& index);
/// The runs of a closed segment from its index file; when that is missing or damaged, from the segment, and the file is
/// written again. Errors: DataLoss.
Result<std::vector<RunSummary>> load_runs(disk::Disk& disk, const SealedSegment& segment);
/// The batches of one run, the same way.
Result<std::vector<BatchLocation>> load_batches(disk::Disk& disk, const Run& run);

/// The error that tells the operator to restore a backup.
Error damaged_segment(const SealedSegment& segment, const std::string& problem);

}  // namespace skerry::platform::kafka::log
