// SPDX-License-Identifier: Apache-2.0
//
// OffsetTracker tracks the finished records of one partition and computes the offset to commit, which never passes an
// unfinished record. Does no I/O.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

namespace skerry::events::internal {

/// Invariants:
///  1. Offsets in entries_ ascend, and all are above those that were taken out.
///  2. The first entry is not done; so it is the lowest record that is not.
class OffsetTracker {
 public:
  /// Registers a record. Returns false if its offset is not above all earlier ones: the log was rewound.
  bool start(std::int64_t offset);
  /// Marks a record as finished. Precondition: it is started and unfinished.
  void finish(std::int64_t offset);

  /// Returns the offset to commit, if it has advanced since the last call.
  std::optional<std::int64_t> take_commit();
  /// Returns the lowest unfinished offset.
  std::optional<std::int64_t> oldest() const;
  /// Returns the offset after the last record that was started, or -1.
  std::int64_t end() const { return last_ < 0 ? -1 : last_ + 1; }
  std::size_t unfinished() const { return static_cast<std::size_t>(std::ranges::count(entries_, false, &Entry::done)); }
  /// Returns the number of records from the lowest unfinished one onwards.
  std::size_t span() const { return entries_.size(); }

 private:
  struct Entry {
    std::int64_t offset;
    bool done;
  };
  std::deque<Entry> entries_;
  std::int64_t last_ = -1;
  std::int64_t next_ = -1;       // one past the last record of the done prefix
  std::int64_t committed_ = -1;  // the last value that take_commit returned
};

}  // namespace skerry::events::internal
