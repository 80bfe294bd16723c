// SPDX-License-Identifier: Apache-2.0
//
// Consumer reads topics as a member of a consumer group. It delivers records, assignments and revocations as one
// ordered stream. There is no auto-commit: a record whose offset is not committed is delivered again, to this member or
// to another.
//
//   std::shared_ptr<kafka::Consumer> consumer =
//       co_await kafka::Consumer::create({.connection = {.brokers = url}, .group = "mailer", .topics = {"orders"}});
//   while (std::optional<kafka::Incoming> incoming = co_await consumer->receive()) {
//     if (auto* record = std::get_if<kafka::Record>(&*incoming)) {
//       co_await handle(*record);
//       const std::int64_t next = record->offset + 1;
//       co_await consumer->commit({{record->where(), next}});
//     } else if (auto* revoked = std::get_if<kafka::Revoked>(&*incoming)) {
//       consumer->confirm(*revoked);   // after the handlers of these partitions have finished and committed
//     }
//   }
//
// Each partition yields Assigned, then its records by ascending offset, then Revoked. No record follows Revoked until
// the partition is assigned again, when reading resumes from the committed offset. Offsets go backwards within an
// assignment if the topic is re-created or its log is truncated.
//
// Rebalances are eager: when a group's members or partitions change, all partitions are revoked and reassigned. (The
// incremental rebalances of librdkafka 2.0 lose assignments and may crash when a consumer is closed.) A revocation
// waits up to revoke_limit for confirm(), and commits are still accepted meanwhile. All members of a group must use the
// same assignment strategy. A member that is disconnected for longer than session_timeout loses its partitions:
// `Revoked::lost` is true, other members already own them, and confirm() is not needed.
//
// Unreachable brokers are retried forever with backoff, also at startup. Meanwhile receive() waits and connection()
// reports the problem. There is no polling: an idle consumer uses no CPU beyond its heartbeats.
//
// A record larger than the fetch size is fetched on its own. For threads and fork(), see skerry/kafka/producer.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka {

/// Where to start in a partition whose committed offset is missing or out of range.
enum class OffsetReset : std::uint8_t { kEarliest, kLatest };

/// How the group leader distributes partitions (partition.assignment.strategy).
enum class Assignment : std::uint8_t {
  /// Topic by topic. Partitions with the same number in different topics go to the same member.
  kRange,
  /// Across all topics. More even when a group reads many topics.
  kRoundRobin,
};

struct ConsumerOptions {
  ConnectionOptions connection = {};
  std::string group;
  /// Topic names. The consumer waits for topics that do not exist yet.
  std::vector<std::string> topics;
  OffsetReset offset_reset = OffsetReset::kEarliest;
  Assignment assignment = Assignment::kRange;
  /// The group reassigns the partitions after this long without a heartbeat. By default, brokers require at least 6 s.
  std::chrono::milliseconds session_timeout{6'000};
  std::chrono::milliseconds heartbeat_interval{2'000};
  /// How long a revocation waits for confirm().
  std::chrono::milliseconds revoke_limit{10'000};
  /// The group reassigns the partitions if this consumer's worker thread is blocked for this long, for example by a
  /// handler (max.poll.interval.ms). Slow tasks that suspend do not count.
  std::chrono::milliseconds stall_limit{300'000};
  /// How long a broker may delay a fetch response while it has no records.
  std::chrono::milliseconds fetch_wait{500};
  /// The prefetch limit for each partition.
  std::size_t max_prefetch_bytes = std::size_t{4} << 20;
  /// The timeout of close(), including the final revocation.
  std::chrono::milliseconds close_limit{15'000};
  /// Detects a topic that was deleted, re-created and refilled past the consumer's position between two fetches. Kafka
  /// deletes committed offsets with their topic, so commit() first checks that the previous commit still exists (one
  /// more request). If not, the partition is read from its beginning, and offsets of the old log are not committed.
  bool detect_recreated_topics = false;
  /// How long logins must keep failing before receive() reports UNAUTHENTICATED. One failure means little: librdkafka
  /// reports a connection that drops during the SASL exchange in the same way as a wrong password.
  std::chrono::milliseconds authentication_timeout{20'000};
  /// Further topics, which are read if this client may read them. receive() reports no PERMISSION_DENIED for them.
  std::vector<std::string> optional_topics = {};
};

/// Returns Kafka's default of 45 s, which outlasts a network hiccup or a broker's restart, or 6 s if all the
/// comma-separated brokers are on this machine's loopback interface.
std::chrono::milliseconds usual_session_timeout(std::string_view brokers);

/// The consumer now reads these partitions.
struct Assigned {
  std::vector<TopicPartition> partitions;
  friend bool operator==(const Assigned&, const Assigned&) = default;
};

/// The consumer no longer reads these partitions. Acknowledge with Consumer::confirm.
struct Revoked {
  std::vector<TopicPartition> partitions;
  /// Other members already own the partitions: do not finish or commit pending work. No confirmation is needed.
  bool lost = false;
  /// Identifies the revocation for confirm().
  std::uint64_t id = 0;
  friend bool operator==(const Revoked&, const Revoked&) = default;
};

using Incoming = std::variant<Record, Assigned, Revoked>;

/// The consumer's progress in one partition.
struct PartitionLag {
  TopicPartition partition;
  /// The offset of the next record that receive() returns, or -1 before the first record.
  std::int64_t position = -1;
  /// The last offset that this consumer committed, or -1.
  std::int64_t committed = -1;
  /// One past the last record of the partition, as of the last fetch; -1 if not known yet.
  std::int64_t end = -1;
  /// end - committed, or end - position if this consumer has not committed. 0 while neither is known.
  std::int64_t lag = 0;
  /// Prefetched records waiting for receive(). May be one or two too high, as librdkafka also counts internal events.
  std::size_t read_ahead = 0;
  bool paused = false;
  /// If transaction markers or aborted records follow the last record that receive() returned: the offset after them.
  /// Otherwise -1. Commit it once all earlier records are done, or the lag stays above zero.
  std::int64_t skipped_to = -1;
  /// The first offset that the broker still has, as of the last fetch; -1 if not known yet.
  std::int64_t first = -1;
};

/// Counters since the consumer was created.
struct ConsumerStats {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  /// Commit requests that the broker accepted and rejected. Several commit() calls may share one request.
  std::uint64_t commits = 0;
  std::uint64_t failed_commits = 0;
  std::uint64_t assignments = 0;
  std::uint64_t revocations = 0;
  /// Revocations that were not confirmed within revoke_limit.
  std::uint64_t unconfirmed_revocations = 0;
  std::uint64_t lost_assignments = 0;
};

namespace internal {
class ConsumerCore;
}

/// Thread-safe. If several tasks call receive(), each item goes to one of them.
class Consumer {
 public:
  /// Creates a consumer and joins the group without waiting for a broker. Its background task runs on the calling
  /// worker. Errors: INVALID_ARGUMENT, naming the invalid option.
  static Task<std::shared_ptr<Consumer>> create(ConsumerOptions options);
  /// If close() was not called, leaves the group in the background without waiting for confirm().
  ~Consumer();
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  /// Returns the next record or partition event, or nullopt once the consumer is closed and drained. Partitions are
  /// read round-robin, and assignments and revocations come before prefetched records. A cancelled call consumes
  /// nothing.
  ///
  /// Errors: PERMISSION_DENIED or UNAUTHENTICATED if the brokers reject this member; DATA_LOSS for an unreadable record
  /// (the error names its position, and the next call continues after it). For connection failures, see connection().
  Task<std::optional<Incoming>> receive();

  /// Signals that work on the revoked partitions is finished. Does not block. No effect if the revocation has ended.
  void confirm(const Revoked& revoked);

  /// Stops receive() from returning records of these partitions until resume(). Takes effect immediately and keeps
  /// prefetched records, so none is lost or repeated. A revocation ends the pause: a reassigned partition is read from
  /// its committed offset. Unassigned partitions are ignored.
  void pause(const std::vector<TopicPartition>& partitions);
  void resume(const std::vector<TopicPartition>& partitions);

  /// Reads the partitions from these offsets, as if they had just been assigned: a pause ends, and receive() returns
  /// Assigned before the first record from there. Does not block or commit. ABORTED if a partition is not assigned.
  Result<> seek(const std::vector<PartitionOffset>& offsets);

  /// Commits the offsets of the next records to read and waits for the broker's response. Calls made while a commit is
  /// in flight are merged into the next request, which uses the last offset passed for each partition.
  ///
  /// Fails with ABORTED if a partition is not assigned to this consumer. Its new owner resumes from the last commit,
  /// and the call has committed nothing unless the response arrived late. After UNAVAILABLE, DEADLINE_EXCEEDED or
  /// cancellation, the outcome is unknown: commit again.
  Task<> commit(std::vector<PartitionOffset> offsets);

  /// Fetches the group's committed offsets from the broker, with -1 for none. The partitions need not be assigned.
  Task<std::vector<PartitionOffset>> committed(std::vector<TopicPartition> partitions);

  /// Returns the assigned partitions, including those being revoked.
  std::vector<TopicPartition> assignment() const;
  /// Returns the positions and lag of the assigned partitions from local state. `end` may be stale while paused.
  std::vector<PartitionLag> lag() const;

  /// Revokes the assignment (receive() returns the event, and close() waits for confirm()), leaves the group so that
  /// other members take over immediately, and closes the connections, all within close_limit. A second call waits for
  /// the first. Cancellation does not interrupt it.
  Task<> close();

  ConnectionState connection() const;
  ConsumerStats stats() const;

 private:
  explicit Consumer(std::shared_ptr<internal::ConsumerCore> core);
  std::shared_ptr<internal::ConsumerCore> core_;
};

}  // namespace skerry::kafka
