// SPDX-License-Identifier: Apache-2.0
//
// KeyedDispatcher schedules deliveries. Those with the same topic and key form a lane and run one at a time, while
// lanes run concurrently up to a limit. It does no I/O: given records, completions and the time, it returns the
// deliveries to start, the offsets to commit and the partitions to pause.
//
//   dispatcher.push(record);
//   while (auto delivery = dispatcher.take(now)) start(*std::move(delivery));
//   ... dispatcher.finish(lane) or dispatcher.retry(std::move(delivery), now + pause) at each end
//
// Invariants:
//  1. Only the first delivery of a lane can be running or waiting for a retry.
//  2. A record counts as queued from push to finish. A partition is paused when it reaches one of the DispatcherLimits,
//     and resumed at half of that limit.
//  3. A lane can hold records of several partitions: those of the retry topic, and those of a key that has moved
//     because partitions were added. Each partition keeps its order, and timestamps decide between partitions.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "skerry/events/dead_letter.h"
#include "skerry/events/subscriber/offset_tracker.h"
#include "skerry/kafka/record.h"

namespace skerry::events::internal {

using Moment = std::chrono::steady_clock::time_point;

class Tenure;

/// How long a key's records wait for those that were unfinished in another partition before a rebalance.
inline constexpr std::chrono::seconds kMaxRereadDelay{10};

/// A final decision to dead-letter the record.
struct Condemned {
  DeadReason reason = DeadReason::kFailed;
  std::string error;
};

/// One record being delivered to its handler.
struct Delivery {
  kafka::Record record;
  /// Attempts that have failed.
  std::uint32_t attempts = 0;
  /// Failures outside the handler: the database or Kafka did not respond.
  std::uint32_t obstacles = 0;
  /// UNAVAILABLE failures that are not counted in `attempts`, and when the first one happened.
  std::uint32_t waits = 0;
  std::optional<Moment> unavailable_since = {};
  /// If set, all that remains is to write the dead letter.
  std::optional<Condemned> condemned = {};
  /// The record was parked, so its offset is already committed.
  bool parked = false;
  /// The preceding gap was skipped: the event is due even though earlier ones are missing.
  bool gap_given_up = false;
  /// The record may have crashed a process, so each attempt is counted in the database before it starts.
  bool suspect = false;
  /// The lane ID, set by the dispatcher.
  std::uint64_t lane = 0;
  /// How often the partition had been rewound when the record arrived; set by the dispatcher.
  std::uint64_t epoch = 0;
  /// For a record that came through the retry topic, its position there. That offset is the one to commit.
  std::optional<RecordPosition> via = {};
  /// The record comes from the retry queue, so its offset is already committed.
  bool queued = false;
  /// For RetryGate: no earlier event of the key is queued, and the retry delays so far.
  bool admitted = false;
  std::chrono::nanoseconds delayed = {};
  /// The id of the replay that delivers the record, if any, and whether the group has handled the event before.
  std::string replay = {};
  bool repeated = false;
  /// Set by the subscriber while the delivery runs.
  const Tenure* tenure = nullptr;
  /// Of the last attempt; see ConflictLimit.
  bool was_slowed_by_conflicts = false;
  /// The size of the record on its arrival; set by the dispatcher.
  std::size_t bytes = 0;

  /// The partition that the delivery was read from.
  kafka::TopicPartition origin() const {
    return via ? kafka::TopicPartition{via->topic, via->partition} : record.where();
  }
};

struct DispatcherLimits {
  std::size_t max_parallel = 64;
  /// Maximum unfinished records per partition.
  std::size_t max_queued = 1'000;
  /// Maximum records per partition from the oldest unfinished to the newest; a crash redelivers these.
  std::size_t max_uncommitted = 50'000;
  /// Maximum size of a partition's unfinished records.
  std::size_t max_queued_bytes = std::size_t{16} << 20;
};

class KeyedDispatcher {
 public:
  explicit KeyedDispatcher(DispatcherLimits limits) : limits_(limits) {}

  void assign(const kafka::TopicPartition& partition);
  /// Drops queued deliveries. Running ones must be finished as usual; `running(partition)` counts them until then.
  void revoke(const kafka::TopicPartition& partition);
  /// Removes the partition, including offsets finished in the meantime. Precondition: no delivery of it is running.
  void remove(const kafka::TopicPartition& partition);

  /// Queues a record; ignored if its partition is not assigned. Returns true for a rewind: the offset is not above the
  /// previous one, because the topic was re-created or truncated. Records from before a rewind are still handled, but
  /// their offsets are no longer committed.
  /// `via` is the position of a record that came through the retry topic.
  bool push(kafka::Record record, std::optional<RecordPosition> via = std::nullopt);
  /// Whether the next record is the partition's first. Then call note_log_end() before it is pushed.
  bool awaits_first_record(const kafka::TopicPartition& partition) const {
    return !partitions_.at(partition).suspect_end;
  }
  /// Records from `end` on were written after the assignment, so no crash can have interrupted them.
  void note_log_end(const kafka::TopicPartition& partition, std::int64_t end) {
    partitions_.at(partition).log_end = end;
  }
  /// Like push() for an offset that has no delivery. It is done at once, or else never.
  bool pass(const RecordPosition& position, bool done);
  /// Queues an event from the database ahead of all others with its key: a parked one, unless it is marked as queued.
  /// A queued one replaces another of its partition that has not started. Ignored if its partition is not assigned.
  /// With `last`, it goes behind the others instead.
  void push_parked(Delivery delivery, bool last = false);
  /// True if the dispatcher holds no delivery with this key.
  bool idle(const kafka::Record& of_key) const;

  /// Returns the next runnable delivery, if both limits allow, and marks it as running.
  std::optional<Delivery> take(Moment now, std::size_t max_running = SIZE_MAX);
  /// The delivery is done, or has become a dead letter.
  void finish(const Delivery& delivery);
  /// Schedules a retry at `when`, blocking the lane until then. Dropped if the partition was revoked.
  void retry(Delivery delivery, Moment when);
  /// The running delivery of this lane was cancelled. Precondition: its partition was revoked.
  void abandon(std::uint64_t lane) { end_run(lane); }
  /// Returns when the next retry becomes available to take().
  std::optional<Moment> next_retry() const;

  /// Keeps an assigned partition paused, or lets it resume.
  void set_blocked(const kafka::TopicPartition& partition, bool blocked);

  /// The offsets that have moved since the last call.
  std::vector<kafka::PartitionOffset> take_commits();
  /// Partitions to pause and to resume since the last call.
  std::vector<kafka::TopicPartition> take_pauses();
  std::vector<kafka::TopicPartition> take_resumes();

  std::size_t running() const { return running_; }
  std::size_t running(const kafka::TopicPartition& partition) const;
  /// Returns the partitions that are assigned and not revoked.
  std::vector<kafka::TopicPartition> partitions() const;
  bool assigned(const kafka::TopicPartition& partition) const;
  /// The offsets of a partition that has not been removed.
  const OffsetTracker& offsets(const kafka::TopicPartition& partition) const;
  /// Returns the timestamp of the oldest unfinished record.
  std::optional<kafka::Timestamp> oldest() const;

 private:
  enum class LaneState : std::uint8_t { kReady, kRunning, kWaiting };
  struct Lane {
    std::string name;
    kafka::TopicPartition partition = {};  // the origin of the running delivery
    LaneState state = LaneState::kReady;
    std::deque<Delivery> deliveries = {};  // without the running one
    Moment retry_at = {};                  // while it is waiting
  };
  struct Partition {
    OffsetTracker offsets;
    std::map<std::int64_t, kafka::Timestamp> unfinished;
    std::uint64_t epoch = 0;
    std::size_t queued = 0;  // unfinished records of all epochs
    std::size_t queued_bytes = 0;
    std::size_t running = 0;
    bool paused = false;
    bool revoked = false;
    bool blocked = false;
    /// Records below this may have been running when a process died.
    std::optional<std::int64_t> suspect_end;
    std::int64_t log_end = -1;
  };
  /// The last record that a revocation took out of a lane.
  struct Dropped {
    kafka::TopicPartition partition;
    std::int64_t offset = 0;
    std::optional<Moment> awaited_until = {};
  };

  static std::string lane_name(const kafka::Record& record);
  static bool start_offset(Partition& partition, std::int64_t offset);
  std::uint64_t lane_of(const kafka::Record& record);
  void drop_deliveries(Lane& lane, const kafka::TopicPartition& partition);
  bool awaits_reread(const Lane& lane, Moment now);
  void make_wait(std::uint64_t id, Lane& lane, Moment until);
  void make_ready(std::uint64_t id, Lane& lane);
  void count_end(const Lane& lane);
  void end_run(std::uint64_t id);
  void update_pause(const kafka::TopicPartition& name, Partition& partition);

  const DispatcherLimits limits_;
  std::map<kafka::TopicPartition, Partition> partitions_;
  std::unordered_map<std::uint64_t, Lane> lanes_;
  std::unordered_map<std::string, std::uint64_t> lane_ids_;
  std::unordered_map<std::string, Dropped> dropped_;  // by lane name; at most max_queued for each partition
  std::uint64_t next_lane_ = 1;
  std::deque<std::uint64_t> ready_;
  std::multimap<Moment, std::uint64_t> waiting_;
  std::size_t running_ = 0;
  std::vector<kafka::TopicPartition> pauses_;
  std::vector<kafka::TopicPartition> resumes_;
};

}  // namespace skerry::events::internal
