// SPDX-License-Identifier: Apache-2.0
//
// PartitionProgress records which tasks of a Kafka partition are finished. Tasks start in offset order, so the state is
// the next offset to start and the few unfinished ones before it, however far behind those are. The state is committed
// as the lowest of these offsets, with the distances to the others as metadata. Does no I/O.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace skerry::queue::internal {

class PartitionProgress {
 public:
  enum class Status : std::uint8_t { kNew, kInterrupted, kFinished };

  PartitionProgress() = default;
  /// Restores a commit; -1 means none. With foreign metadata, all tasks from `committed` on are new.
  PartitionProgress(std::int64_t committed, std::string_view metadata);

  /// Whether a record at this offset shows that the log was truncated or re-created.
  bool is_rewind(std::int64_t record) const { return record < read_; }
  /// Call it for each record in order. The task is running afterwards, unless it is kFinished.
  Status start(std::int64_t record);
  /// Gives up the tasks before `first`, which the broker has deleted. Returns how many were not finished.
  std::int64_t skip_to(std::int64_t first);
  void finish(std::int64_t record) { unfinished_.erase(record); }

  std::int64_t offset() const { return unfinished_.empty() ? next_ : *unfinished_.begin(); }
  std::string metadata() const;
  /// The offset of the next task to start, and the number of unfinished tasks before it.
  std::int64_t next() const { return next_; }
  std::int64_t unfinished() const { return static_cast<std::int64_t>(unfinished_.size()); }

 private:
  std::set<std::int64_t> unfinished_;
  std::int64_t next_ = 0;
  /// One past the last record that this owner has read.
  std::int64_t read_ = 0;
};

}  // namespace skerry::queue::internal
