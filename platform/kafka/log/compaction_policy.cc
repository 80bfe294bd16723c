// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/compaction_policy.h"

#include <algorithm>
#include <utility>

namespace skerry::platform::kafka::log {
namespace {

// A record waits twice: for its segment to close, and then for a pass. Each wait gets half of max.compaction.lag.ms.
std::chrono::milliseconds longest_wait(const CompactionConfig& config) { return config.max_lag / 2; }

}  // namespace

bool is_too_young(Timestamp time, const CompactionConfig& config, Timestamp now) {
  return config.min_lag.count() > 0 && now - time < config.min_lag;
}

bool needs_new_segment(const PartitionLog& partition, const CompactionConfig& config, Timestamp now) {
  if (partition.recent().empty()) return false;
  if (now - partition.recent().front().max_timestamp >= std::min(config.segment_age, longest_wait(config))) return true;
  std::uint64_t bytes = 0;
  for (const BatchLocation& batch : partition.recent()) bytes += batch.size;
  return std::cmp_greater_equal(bytes, config.segment_bytes);
}

bool needs_compaction(const PartitionLog& partition, const CompactionConfig& config, const CompactionProgress& progress,
                      Timestamp now) {
  if (progress.due_at && *progress.due_at <= now) return true;
  std::uint64_t clean = 0;
  std::uint64_t dirty = 0;
  for (const Run& run : partition.runs()) {
    if (run.summary.last_offset < progress.clean_end) {
      clean += run.summary.bytes;
      continue;
    }
    if (is_too_young(run.summary.max_timestamp, config, now)) break;
    if (now - run.summary.max_timestamp >= longest_wait(config)) return true;
    dirty += run.summary.bytes;
  }
  return dirty > 0 && static_cast<double>(dirty) >= config.min_dirty_ratio * static_cast<double>(clean + dirty);
}

}  // namespace skerry::platform::kafka::log
