// SPDX-License-Identifier: Apache-2.0
//
// ActiveSegment is the newest segment, which receives all writes. The entries of one write() share one sync and are
// durable when it returns.
//
//   auto segment = ActiveSegment::create(disk, "data", 1, checkpoint, Durability::kFsync);
//   Result<std::vector<BatchLocation>> written = (*segment)->write(entries);
//   SealedRuns sealed = (*segment)->seal();               // when the next one is there
//
// All calls block. Not thread-safe, except for reader().
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "platform/kafka/log/segment_file.h"
#include "platform/kafka/log/types.h"
#include "platform/kafka/log_options.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::kafka::log {

/// One entry to be written.
struct StoredEntry {
  std::string head;  // a batch header or a complete message
  std::optional<BatchHead> batch_head;
  std::string batch;  // empty for a message
};

/// A closed segment and what is in it.
struct SealedRuns {
  SegmentPointer segment;
  std::vector<RunSummary> runs;
};

class ActiveSegment {
 public:
  /// Creates the segment; it and its checkpoint are durable on return. A failure has no effect unless `broken` is set,
  /// in which case the on-disk state is unknown.
  static Result<std::unique_ptr<ActiveSegment>> create(disk::Disk& disk, const std::string& directory,
                                                       std::uint64_t number, const std::string& checkpoint,
                                                       Durability durability, bool& broken);
  /// Reopens a scanned segment: truncates any torn write and syncs the rest.
  static Result<std::unique_ptr<ActiveSegment>> reopen(disk::Disk& disk, SealedSegment segment,
                                                       const disk::SegmentScan& scan, SegmentIndexBuilder index,
                                                       std::uint64_t checkpoint_bytes, Durability durability);
  ActiveSegment(const ActiveSegment&) = delete;
  ActiveSegment& operator=(const ActiveSegment&) = delete;

  /// Makes the entries durable and returns each batch's location (messages have none). On error no entry is committed:
  /// either nothing was written (disk full; writes can resume once there is space), or the on-disk state is unknown and
  /// all later calls fail.
  Result<std::vector<BatchLocation>> write(std::span<const StoredEntry> entries);
  /// Makes unsynced writes durable.
  Result<> sync();
  /// Writes the index file and returns the segment, which is now sealed. Call this after the next segment has been
  /// created.
  SealedRuns seal();

  std::uint64_t number() const { return segment_.first; }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t checkpoint_bytes() const { return checkpoint_bytes_; }
  bool broken() const { return broken_; }
  /// A thread-safe reader for the written data. May outlive this object.
  const std::shared_ptr<const disk::Reader>& reader() const { return reader_; }

 private:
  ActiveSegment(disk::Disk& disk, SealedSegment segment, Durability durability)
      : disk_(disk), segment_(std::move(segment)), durability_(durability) {}
  Result<> begin(const std::string& directory, const std::string& checkpoint, bool& broken);
  Result<> open_reader();
  Result<> write_frame();

  disk::Disk& disk_;
  SealedSegment segment_;
  const Durability durability_;
  std::unique_ptr<disk::File> file_;
  std::shared_ptr<const disk::Reader> reader_;
  std::uint64_t bytes_ = 0;
  std::uint64_t checkpoint_bytes_ = 0;
  std::uint64_t next_entry_ = 0;
  SegmentIndexBuilder index_;
  std::string frame_;  // reused buffer
  bool broken_ = false;
};

}  // namespace skerry::platform::kafka::log
