// SPDX-License-Identifier: Apache-2.0
//
// Wal is a write-ahead log in a directory of segment files. An entry is durable when append returns. Entries have
// consecutive indexes starting at 1. For group commit, append makes a whole batch durable with one fdatasync while the
// caller collects the next batch; there is no batching delay.
//
//   auto wal = Wal::open(disk, "data", 1, [&](std::uint64_t index, std::string_view entry) { return apply(entry); });
//   const std::vector<std::string> entries{"first", "second"};
//   Result<> durable = (*wal)->append(entries);
//
// Opening the log truncates a torn final write. Corruption anywhere else fails with DATA_LOSS, because continuing could
// hide the loss of an acknowledged entry. All calls block. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/disk/disk.h"
#include "skerry/disk/wal_format.h"

namespace skerry::disk {

/// The size at which a segment is closed and a new one is started.
inline constexpr std::uint64_t kMaxSegmentBytes = std::uint64_t{16} << 20;
/// The preallocation step (see File::reserve). Not used for frames that would fill most of it.
inline constexpr std::uint64_t kReservedBytes = std::uint64_t{256} << 10;
inline constexpr std::uint64_t kMaxReservingFrame = kReservedBytes / 8;

class Wal {
 public:
  /// Called for each entry, in order. If it fails, open() returns that error.
  using Replay = std::function<Result<>(std::uint64_t index, std::string_view entry)>;

  /// Opens the log in an existing directory, or starts a new log at `first_index`. Replays the entries from
  /// `first_index` onwards; there must be no gap before that index. Replayed entries are durable on return. Fails with
  /// DATA_LOSS if the log is corrupt. `disk` must outlive the log.
  static Result<std::unique_ptr<Wal>> open(Disk& disk, std::string directory, std::uint64_t first_index,
                                           const Replay& replay, std::uint64_t max_segment_bytes = kMaxSegmentBytes);
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  /// Makes the entries durable, with indexes starting at next_index(). On an error, none of them is acknowledged. If
  /// the disk is full, nothing was logged and later calls can succeed. If the sync failed, the outcome is unknown and
  /// all calls fail until the log is reopened. An empty list does nothing.
  Result<> append(std::span<const std::string> entries);

  /// Returns the index of the next entry.
  std::uint64_t next_index() const { return next_index_; }
  /// True after an error that the log cannot recover from.
  bool broken() const { return broken_; }
  /// Returns the total size of all segments.
  std::uint64_t size_bytes() const;

  /// Removes the segments that hold only entries up to `index`. The newest segment is always kept.
  Result<> release(std::uint64_t index);

 private:
  struct Segment {
    std::uint64_t first_index = 0;
    std::uint64_t bytes = 0;
  };

  Wal(Disk& disk, std::string directory, std::uint64_t max_segment_bytes)
      : disk_(disk), directory_(std::move(directory)), max_segment_bytes_(max_segment_bytes) {}

  std::string path_of(std::uint64_t first_index) const;
  Result<> find_segments();
  Result<> replay_segments(std::uint64_t first_index, const Replay& replay);
  Result<SegmentScan> replay_segment(const Segment& segment, std::uint64_t first_index, const Replay& replay);
  Result<> begin_segment();
  Result<> repair_last(const SegmentScan& scan);
  Result<> write(std::string_view frame);
  void make_room(std::size_t frame_bytes);

  Disk& disk_;
  std::string directory_;
  std::uint64_t max_segment_bytes_;
  std::vector<Segment> segments_;  // ascending; the last one is written to
  std::unique_ptr<File> file_;     // the last segment
  std::uint64_t reserved_ = 0;     // bytes preallocated in file_
  std::uint64_t next_index_ = 1;
  bool broken_ = false;
};

}  // namespace skerry::disk
