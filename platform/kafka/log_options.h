// SPDX-License-Identifier: Apache-2.0
//
// Retention, durability and size limits of the broker's log, passed as ServerOptions::log. They are plain values that
// the server copies when it opens.
//
//   kafka::log::LogOptions options{.defaults = {.retention = std::chrono::hours(24)}};
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

namespace skerry::platform::kafka::log {

/// Defaults for topics without settings of their own. The values match Kafka's.
struct TopicDefaults {
  /// retention.ms: older records are deleted once every consumer group of the topic has read them. A negative value
  /// means no limit.
  std::chrono::milliseconds retention = std::chrono::days(7);
  /// retention.bytes: a partition's oldest records may be deleted as long as at least this many bytes remain, read or
  /// not. A negative value means no limit.
  std::int64_t retention_bytes = -1;
  /// max.message.bytes: the maximum size of a record batch.
  std::int32_t max_message_bytes = 1'048'588;
};

/// A request that would exceed a limit fails with POLICY_VIOLATION. Together the limits keep a checkpoint well below
/// disk::kMaxFrameBytes.
struct LogLimits {
  std::size_t max_topics = 10'000;
  /// The total over all topics.
  std::size_t max_partitions = 20'000;
  std::size_t max_groups = 10'000;
  /// The number of committed offsets over all groups, and their size including names and metadata.
  std::size_t max_offsets = 100'000;
  std::size_t max_offset_bytes = std::size_t{16} << 20;
  /// Idempotent producers, counted once per partition. At the limit, a new producer evicts the longest-idle one if that
  /// one has been idle for min_producer_idle; otherwise the new producer is rejected.
  std::size_t max_producers = 50'000;
  std::chrono::milliseconds min_producer_idle = std::chrono::hours(1);
  /// Users with stored SCRAM credentials.
  std::size_t max_users = 10'000;
  /// The memory for the keys of one compaction pass. Records beyond it wait for the next pass.
  std::size_t max_compaction_key_bytes = std::size_t{128} << 20;
  /// The records of one topic that are past its retention, and stay because a group has not read them. At the limit,
  /// the topic refuses new records.
  std::size_t max_unread_bytes = std::size_t{1} << 30;
};

/// The upper bound for a topic's max.message.bytes.
inline constexpr std::int32_t kMaxBatchBytes = 32 << 20;
/// The maximum size of a committed offset's metadata (Kafka's offset.metadata.max.bytes).
inline constexpr std::size_t kMaxOffsetMetadataBytes = 4096;
/// The upper bound for LogLimits::max_offset_bytes. It also holds when the metadata of existing offsets grows.
inline constexpr std::size_t kMaxOffsetTableBytes = std::size_t{64} << 20;
/// The number and size of entries that may wait for the disk; further entries are rejected.
inline constexpr std::size_t kMaxQueuedEntries = 50'000;
inline constexpr std::size_t kMaxQueuedBytes = std::size_t{256} << 20;
/// The maximum size of one sync; further entries wait for the next. A single batch may be larger.
inline constexpr std::size_t kMaxCommitBytes = std::size_t{8} << 20;
/// The size of the cache for indexes of closed segments. A cache miss reads the index file.
inline constexpr std::size_t kMaxIndexCacheBytes = std::size_t{32} << 20;

enum class Durability {
  /// A change is synced to disk before it is acknowledged.
  kFsync,
  /// A change is acknowledged once it is in the page cache, as Kafka does by default. It survives a process crash but
  /// not a power failure.
  kPageCache,
};

struct LogOptions {
  TopicDefaults defaults = {};
  LogLimits limits = {};
  Durability durability = Durability::kFsync;
  /// A segment that exceeds this size is closed, and the next entries start a new one.
  std::uint64_t segment_bytes = std::uint64_t{64} << 20;
  /// Disk space reserved so that records can still be deleted when the disk is full.
  std::uint64_t reserve_bytes = std::uint64_t{1} << 20;
  /// How long the offsets of a group without members are kept (Kafka's offsets.retention.minutes). A group that has
  /// unread records stays until it is deleted.
  std::chrono::milliseconds offsets_retention = std::chrono::days(90);
  /// How long an idle producer's sequence numbers are remembered (Kafka's producer.id.expiration.ms).
  std::chrono::milliseconds producer_retention = std::chrono::days(1);
  /// Time between two rounds of retention, compaction and cleaning.
  std::chrono::milliseconds maintenance_interval = std::chrono::seconds(30);
  /// The wall clock for retention. If empty, the system clock is used, and its jumps are distrusted.
  std::function<std::chrono::sys_time<std::chrono::milliseconds>()> clock = nullptr;
  /// When the log was first opened after a restore. No record or offset counts as older than that.
  std::optional<std::chrono::sys_time<std::chrono::milliseconds>> restored_at = {};
};

}  // namespace skerry::platform::kafka::log
