// SPDX-License-Identifier: Apache-2.0
//
// When a partition of a compacted topic needs work. Only closed segments are compacted. Pure.
//
//   if (needs_new_segment(partition, config, now)) ...
//   if (needs_compaction(partition, config, progress, now)) ...
#pragma once

#include <optional>

#include "platform/kafka/log/partition_log.h"
#include "platform/kafka/log/topic_config.h"

namespace skerry::platform::kafka::log {

/// What earlier passes have done in a partition. Not stored: after a restart, one pass reads the partition again.
struct CompactionProgress {
  /// No key occurs twice before this offset. The records from here on are dirty.
  Offset clean_end = 0;
  /// When a pass is needed even without new records: a tombstone expires, or the last pass ran out of memory.
  std::optional<Timestamp> due_at = std::nullopt;
  Timestamp compacted_at{};
};

/// True if min.compaction.lag.ms still protects a record with this timestamp.
bool is_too_young(Timestamp time, const CompactionConfig& config, Timestamp now);

/// True if the partition's records in the newest segment have waited long enough for compaction.
bool needs_new_segment(const PartitionLog& partition, const CompactionConfig& config, Timestamp now);

bool needs_compaction(const PartitionLog& partition, const CompactionConfig& config, const CompactionProgress& progress,
                      Timestamp now);

}  // namespace skerry::platform::kafka::log
