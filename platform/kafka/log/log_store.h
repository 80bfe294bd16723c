// SPDX-License-Identifier: Apache-2.0
//
// LogStore is the broker's storage. The records of all partitions, topic metadata, committed offsets and producer ids
// share one durable log, so one fdatasync covers all pending changes (group commit, without a batching delay). A
// mutating call returns once its change is on disk, and readers see only durable changes.
//
//   auto store = co_await LogStore::open(disk, ".skerry/kafka", {});
//   scope.go([&] { return store->run([&](const std::string& group) { return groups.has_members(group); }); });
//   co_await store->create_topic({.name = "orders", .partitions = 3});
//   Appended appended = co_await store->append({"orders", 0}, std::move(batch));
//   Slice slice = co_await store->read({.partition = {"orders", 0}, .offset = 0, .max_bytes = 1 << 20});
//
// Errors carry a Kafka error code (errors.h). On a full disk, changes fail with kKafkaStorageError until space is
// available. After a failed sync the disk contents are unknown, so every change fails until the store is reopened;
// reads continue. Thread-safe: any worker may make any call.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "platform/kafka/log/append_watch.h"
#include "platform/kafka/log/errors.h"
#include "platform/kafka/log/types.h"
#include "platform/kafka/log_options.h"
#include "platform/kafka/sasl/scram.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::kafka::log {

struct CleaningPlan;
struct Commit;
class BatchReader;
class CommitQueue;
class DurableLog;
namespace storage {
class Entry;
}

/// In-flight appends, ordered by their LogStore::begin_append calls. Move-only; destroying this object does not cancel
/// them.
class PendingAppends {
 public:
  /// Waits until all are durable or rejected; returns one result per request, in order. Errors as for LogStore::append.
  /// Call only once. If cancelled, the batches may or may not become durable.
  Task<std::vector<Result<Appended>>> wait();

 private:
  friend class LogStore;
  explicit PendingAppends(std::vector<std::shared_ptr<Commit>> commits) : commits_(std::move(commits)) {}
  std::vector<std::shared_ptr<Commit>> commits_;
};

/// An in-flight change. Move-only; destroying this object does not cancel it.
class PendingChange {
 public:
  /// Waits until the change is durable or rejected. Errors: those of the originating call. Call only once. If
  /// cancelled, the change may or may not become durable.
  Task<> wait();

 private:
  friend class LogStore;
  explicit PendingChange(std::shared_ptr<Commit> commit) : commit_(std::move(commit)) {}
  std::shared_ptr<Commit> commit_;
};

class LogStore {
 public:
  /// Returns whether a consumer group has members, in which case its offsets are kept. Called on run()'s worker.
  using GroupIsActive = std::function<bool(const std::string& group)>;
  /// Returns true only if the group has members, and none of them subscribes to the topic. Called on the same worker.
  using GroupHasLeft = std::function<bool(const std::string& group, const std::string& topic)>;

  /// Opens the store in the directory, or creates the directory and an empty store. Discards a torn write; only
  /// the newest segment is scanned. The disk must outlive the store, and only one process may use the directory
  /// at a time (disk::DirectoryLock). Errors: DataLoss, with recovery advice, for any other corruption; disk
  /// errors.
  static Task<std::unique_ptr<LogStore>> open(disk::Disk& disk, std::string directory, LogOptions options);
  /// Precondition: run() has returned and no calls are pending.
  ~LogStore();
  LogStore(const LogStore&) = delete;
  LogStore& operator=(const LogStore&) = delete;

  /// Commits, applies retention, expires offsets, compacts and reclaims disk space until cancelled, then fails queued
  /// changes. Required for any write. Call only once. The store must outlive the task.
  Task<> run(GroupIsActive group_is_active = nullptr, GroupHasLeft group_has_left = nullptr);

  // ---- topics

  /// Errors: kInvalidTopicException, kInvalidPartitions, kInvalidConfig, kTopicAlreadyExists, kPolicyViolation
  /// (LogLimits).
  Task<Topic> create_topic(TopicSpec spec);
  /// Dry run of create_topic.
  Result<> check_topic(const TopicSpec& spec) const;
  /// Deletes the topic, its records and its committed offsets. Errors: kUnknownTopicOrPartition;
  /// kUnknownTopicId if `id` is given and the topic with that id is gone.
  Task<> delete_topic(std::string name, TopicId id = 0);
  /// Errors: kUnknownTopicOrPartition; kInvalidPartitions unless the count increases; kPolicyViolation.
  Task<Topic> set_partitions(std::string name, std::int32_t partitions);
  /// Replaces all of the topic's config overrides. Errors: kUnknownTopicOrPartition, kInvalidConfig.
  Task<Topic> set_configs(std::string name, TopicConfigs configs);
  std::optional<Topic> topic(const std::string& name) const;
  /// The name of the topic with this id.
  std::optional<std::string> topic_name(TopicId id) const;
  /// By name.
  std::vector<Topic> topics() const;

  // ---- records

  /// Appends the batch and returns when it is durable. Errors: kUnknownTopicOrPartition; kMessageTooLarge (the topic's
  /// max.message.bytes); for a producer with an id: kOutOfOrderSequenceNumber, kInvalidProducerEpoch, and
  /// kDuplicateSequenceNumber for one so old that its offset is forgotten; kRequestTimedOut when too much is queued;
  /// kPolicyViolation (LogLimits); kKafkaStorageError. A batch among the producer's last five in the partition is a
  /// success: Appended::duplicate.
  Task<Appended> append(TopicPartition partition, Batch batch);
  /// Two-step, multi-batch append. The requests are enqueued in order before this returns, so a connection can pipeline
  /// without reordering. A failed request does not affect the others.
  PendingAppends begin_append(std::vector<AppendRequest> requests);

  /// Reads whole batches up to max_bytes, starting with the one containing the offset; none at the high watermark. Uses
  /// the page cache if possible, otherwise the blocking pool; never blocks appends. Errors: kUnknownTopicOrPartition,
  /// kUnknownTopicId, kOffsetOutOfRange, DataLoss for a corrupt segment.
  Task<Slice> read(ReadRequest request) const;
  /// nullopt when there is no such partition.
  std::optional<PartitionState> state(const TopicPartition& partition) const;
  /// Bytes available from `offset`, counted up to `limit`; may overestimate slightly. Checks a fetch's minimum without
  /// reading. Zero if the offset is out of range or the partition unknown (see state()).
  std::uint64_t available(const TopicPartition& partition, Offset offset, std::uint64_t limit) const;
  /// Wakes when a partition gains or loses records or is deleted. To avoid lost wake-ups, create the watch, check the
  /// state, then wait. Ignores unknown partitions. The store must outlive the watch.
  AppendWatch watch(std::span<const TopicPartition> partitions) const;

  /// Finds the first batch with a record at or after `time` and one at or after `from`. Returns its base offset (or the
  /// log start, if inside the batch) and max timestamp so that the caller can scan it, or nullopt if there is none.
  /// Errors: as for read.
  Task<std::optional<OffsetAndTimestamp>> find_by_time(TopicPartition partition, Timestamp time, Offset from = 0) const;
  /// The batch with the newest timestamp; nullopt when there are no records. Errors: kUnknownTopicOrPartition.
  Task<std::optional<OffsetAndTimestamp>> find_newest(TopicPartition partition) const;

  /// Deletes records before the offset (-1: all). Returns the new log start, which never decreases. Errors:
  /// kUnknownTopicOrPartition, kOffsetOutOfRange if the offset is past the high watermark, kPolicyViolation if the
  /// topic's cleanup.policy lacks "delete".
  Task<Offset> delete_records(TopicPartition partition, Offset offset);

  /// Returns a unique producer id. Errors: kKafkaStorageError, kRequestTimedOut.
  Task<ProducerId> allocate_producer_id();

  // ---- committed offsets

  /// All or nothing. Errors: kUnknownTopicOrPartition, kPolicyViolation (LogLimits), kKafkaStorageError.
  Task<> commit_offsets(std::string group, std::vector<OffsetCommit> offsets);
  /// Two-step variant: the commit is enqueued before this returns, ahead of any later change.
  PendingChange begin_commit_offsets(const std::string& group, const std::vector<OffsetCommit>& offsets);
  std::optional<CommittedOffset> committed(const std::string& group, const TopicPartition& partition) const;
  /// All of the group's offsets, by partition.
  std::map<TopicPartition, CommittedOffset> committed(const std::string& group) const;
  /// The groups that have committed offsets, by name.
  std::vector<std::string> groups() const;
  /// Deletes the group's offsets. Errors: kGroupIdNotFound.
  Task<> delete_group(std::string group);
  PendingChange begin_delete_group(std::string group);
  /// Deletes these offsets, ignoring partitions that have none. Errors: kGroupIdNotFound.
  Task<> delete_offsets(std::string group, std::vector<TopicPartition> partitions);

  // ---- users

  /// Replaces all credentials of the user; none deletes the user. Errors: kPolicyViolation (LogLimits).
  Task<> set_credentials(std::string user, std::vector<sasl::Credential> credentials);
  std::vector<sasl::Credential> credentials(const std::string& user) const;
  /// By name.
  std::vector<std::string> users() const;

  // ---- reports

  /// True while changes can be expected to work.
  bool writable() const;

  struct Counts {
    std::size_t topics = 0;
    std::size_t partitions = 0;
    std::size_t groups = 0;
    std::size_t producers = 0;  // with idempotence state, for each partition
    std::size_t segments = 0;
    std::uint64_t log_bytes = 0;
    std::uint64_t queued_bytes = 0;
    std::uint64_t commits = 0;  // syncs
    std::uint64_t entries = 0;  // made durable by them
    friend bool operator==(const Counts&, const Counts&) = default;
  };
  Counts counts() const;

  /// Runs one round of the work run() does every maintenance_interval: retention, expiry, compaction and space
  /// reclamation. For tests and tools; run() must be running.
  Task<> maintain();

 private:
  LogStore(disk::Disk& disk, std::unique_ptr<DurableLog> log, LogOptions options);

  Timestamp now() const;
  /// The time by which records, offsets and producers expire. It distrusts a jump of the wall clock.
  Timestamp expiry_time();
  Result<PartitionKey> key_of(const TopicPartition& partition) const;
  Task<> commit(storage::Entry entry);
  PendingChange begin_commit(storage::Entry entry);
  Task<> run_commits();
  Task<> commit_next();
  Task<> run_maintenance();
  Task<> apply_retention();
  Task<> expire_offsets();
  Task<> forget_left_topics();
  Task<> compact();
  Task<> clean_segments();
  Task<bool> clean(CleaningPlan plan);
  Task<Topic> topic_after_change(std::string name) const;

  // The next step of a read.
  struct ReadStep;
  Result<ReadStep> plan_read(const PartitionKey& key, Offset offset, std::size_t max_bytes, bool at_least_one) const;
  Task<> read_step(ReadStep& step, std::size_t max_bytes, bool at_least_one, std::string& out) const;
  struct TimeQuery;
  Result<TimeQuery> plan_query(const TopicPartition& partition, Timestamp time, Offset from) const;
  std::optional<Timestamp> newest_recent(const TopicPartition& partition) const;

  const LogOptions options_;
  const std::unique_ptr<CommitQueue> queue_;
  const std::unique_ptr<BatchReader> reader_;
  mutable AppendWatches watches_;
  GroupIsActive group_is_active_;
  GroupHasLeft group_has_left_;
  Mutex producer_ids_lock_;
  ProducerId next_producer_id_ = 0;  // this and the next member are guarded by producer_ids_lock_
  ProducerId producer_ids_end_ = 0;
  Mutex maintenance_lock_;
  skerry::internal::RetentionClock retention_clock_;

  mutable std::mutex mutex_;  // guards the members below; never held across a suspension
  const std::unique_ptr<DurableLog> log_;
  std::uint64_t commits_ = 0;
  std::uint64_t entries_ = 0;
};

}  // namespace skerry::platform::kafka::log
