// SPDX-License-Identifier: Apache-2.0
//
// SealedSegments manages the files in the trace store's directory: N.spans is a segment, and N.summary exists once the
// segment is sealed. It keeps the indexes of a few recently queried segments in memory. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/storage/file_remover.h"
#include "platform/collector/traces/store/segment_summary.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxOpenSealedSegments = 16;

struct StoredSummary {
  SegmentSummary summary;
  /// The size of the summary's file.
  std::uint64_t bytes = 0;
};

class SealedSegments {
 public:
  /// `disk` and `remover` must outlive this object.
  SealedSegments(disk::Disk& disk, FileRemover& remover, std::string directory)
      : disk_(disk), remover_(remover), directory_(std::move(directory)) {}

  std::string segment_path(std::uint64_t number) const;
  bool is_deleted(std::uint64_t number) const { return is_missing(disk_, segment_path(number)); }
  /// Returns the numbers of all segments in ascending order, and deletes the summaries that have no segment.
  Result<std::vector<std::uint64_t>> list() const;

  /// Returns the size of the file, or 0 if it cannot be written. Queries then read the segment itself.
  std::uint64_t write_summary(const Segment& segment, const SegmentSummary& summary) const;
  /// Returns nullopt if the summary is missing or damaged.
  std::optional<StoredSummary> read_summary(std::uint64_t number) const;
  /// Returns false if the segment certainly has no span of these traces.
  bool may_hold_any(std::uint64_t number, std::span<const telemetry::TraceId> ids) const;
  void remove_summary(std::uint64_t number) const;

  /// Returns null if the segment has been evicted or is unreadable.
  std::shared_ptr<const Segment> open(std::uint64_t number);
  /// The bytes that open() has had to leave out, counted each time.
  std::uint64_t damaged_bytes() const { return damaged_bytes_; }
  void close_all();
  /// Deletes the segment and its summary.
  Result<> remove(std::uint64_t number, IfStuck if_stuck);

 private:
  std::string summary_path(std::uint64_t number) const;

  disk::Disk& disk_;
  FileRemover& remover_;
  const std::string directory_;
  std::atomic<std::uint64_t> damaged_bytes_{0};
  std::mutex mutex_;
  /// Least recently used first. They are too few to need the index of an LruMap.
  std::deque<std::shared_ptr<const Segment>> open_;
};

}  // namespace skerry::platform::collector
