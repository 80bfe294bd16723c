// SPDX-License-Identifier: Apache-2.0
//
// Compaction is one pass over the closed segments of some partitions. It removes each record that has a newer one with
// the same key, and tombstones once they have expired. A survey first collects the keys of the dirty records and finds
// the segments that change. The caller then rewrites these, oldest first, and stops at the first failure. That order
// makes a crash harmless: a tombstone is removed only after the values that it deletes.
//
//   Compaction pass = log.plan_compaction(now);
//   while (!pass.is_surveyed()) pass.survey_next();                 // blocks
//   for (const SegmentPointer& segment : pass.segments()) ...       // rewrite with pass.replace
//   log.finish_compaction(pass);
//
// Touches no shared state. The segments must not be rewritten by anything else during the pass.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/kafka/log/compaction_policy.h"
#include "platform/kafka/log/entry.h"
#include "platform/kafka/log/key_map.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::kafka::log {

class Compaction {
 public:
  struct Partition {
    PartitionKey key;
    CompactionConfig config;
    std::vector<Run> runs;
    /// Updated by the survey. Valid once all segments have been rewritten.
    CompactionProgress progress;
  };

  /// The partitions are surveyed in this order until their keys fill `max_key_bytes`; the others are left for the next
  /// pass. The disk must outlive this object.
  Compaction(disk::Disk& disk, std::vector<Partition> partitions, std::size_t max_key_bytes, Timestamp now);

  bool is_surveyed() const { return current_ == partitions_.size(); }
  /// Reads one run. Blocks. Errors: DataLoss for a corrupt segment; disk errors.
  Result<> survey_next();

  /// The segments to rewrite, oldest first.
  std::vector<SegmentPointer> segments() const;
  /// A ReplaceBatch for rewriting them.
  Result<std::optional<std::string>> replace(BatchHead& head, std::string_view batch) const;
  const std::vector<Partition>& partitions() const { return partitions_; }

 private:
  struct Survey {
    std::size_t partition = 0;  // in partitions_
    KeyMap keys = {};
  };
  /// Reads the run's batches that `wanted` accepts.
  Result<> read_run(const Run& run, const std::function<bool(const BatchLocation&)>& wanted,
                    const std::function<Result<>(std::string_view batch)>& visit);
  Result<> collect_keys(const Run& run);
  Result<> find_changes(const Run& run);
  void begin_partition();

  disk::Disk* disk_;
  std::vector<Partition> partitions_;
  std::size_t max_key_bytes_;
  Timestamp now_;
  std::map<PartitionKey, Survey> surveys_;
  std::map<std::uint64_t, SegmentPointer> segments_;  // by number

  // The position of the survey. It goes through each partition's runs twice: for the keys, then for the changes.
  std::size_t current_ = 0;
  std::size_t step_ = 0;
  bool has_all_keys_ = false;
  std::size_t earlier_key_bytes_ = 0;  // of the partitions before the current one
};

}  // namespace skerry::platform::kafka::log
