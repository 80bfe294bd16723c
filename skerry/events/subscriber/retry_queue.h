// SPDX-License-Identifier: Apache-2.0
//
// RetryQueue stores the events of one group that wait for another attempt, and the later events of their keys. A lane
// is the events with one key. It is divided into eras: a new one begins when the key moves to another partition, or the
// topic is re-created. Within an era, events are in the order of their offsets.
//
// Invariant: a lane's first event in each partition has a due time, so the sweep finds it. This also holds while it
// waits for an event of another partition, because an instance that knows no eras would not wake it. Transactions that
// change a lane hold its lock.
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/events/subscriber/keyed_dispatcher.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// The maximum number of events that one sweep takes from a partition's queue.
inline constexpr std::int64_t kMaxDueRetries = 200;

/// An event's place in its lane. Places compare in the order in which their events are handled.
struct RetryPlace {
  std::int64_t era = 0;
  std::int64_t record_offset = 0;
  std::int64_t record_time = 0;
  std::int32_t partition = 0;

  friend auto operator<=>(const RetryPlace&, const RetryPlace&) = default;
};
BOOST_DESCRIBE_STRUCT(RetryPlace, (), (era, record_offset, record_time, partition))

/// The longest delay in the queue of a subscription with this RetryPolicy::max. It also limits a Retry-After.
std::chrono::milliseconds longest_queued_delay(std::chrono::milliseconds max_backoff);

/// The lane of a record, and the lock of a lane.
std::int64_t retry_lane(const kafka::Record& record);
sql::TransactionOptions retry_lane_lock(std::int64_t lane);

/// Safe to use from any worker. Reference arguments must stay valid until the call completes.
class RetryQueue {
 public:
  RetryQueue(sql::Database& database, std::string group) : database_(database), group_(std::move(group)) {}
  static Task<> create_tables(sql::Database& database);

  /// True if the record's lane has any events.
  Task<bool> has_lane(kafka::Record& record) const;
  /// True if the event belongs ahead of all those in its lane.
  Task<bool> goes_first(Delivery& delivery) const;
  /// Stores an event that has failed, with its attempts, or updates it.
  Task<> postpone(Delivery& delivery, std::chrono::nanoseconds delay) const;
  /// Stores the event unless it goes first, and returns whether it did or the event was there.
  Task<bool> join(Delivery& delivery) const;
  /// Returns true and restores the record and its attempts if the event is stored, due and the first of its lane.
  Task<bool> resume(Delivery& delivery) const;
  /// Removes the event, and returns the next one of its lane.
  Task<std::optional<kafka::Record>> remove(kafka::Record& record) const;

  /// Makes the events due that would wait far longer than any delay, because the clock has gone back.
  Task<> recall(kafka::TopicPartition partition, std::chrono::milliseconds longest_delay) const;
  /// Up to kMaxDueRetries events, those that have been due for longest.
  Task<std::vector<kafka::Record>> due(kafka::TopicPartition partition) const;
  Task<std::int64_t> count(kafka::TopicPartition partition) const;
  Task<bool> has_events(std::string topic) const;
  /// The highest partition that has events.
  Task<std::optional<std::int32_t>> last_partition(std::string topic) const;
  /// Moves the events of partitions that the topic no longer has to existing ones, since no member would take them.
  Task<> fold_partitions(std::string topic, std::int32_t partitions) const;

 private:
  enum class End : std::uint8_t { kFirst, kLast, kFirstInPartition, kLastInPartition };
  Task<std::optional<RetryPlace>> end_of_lane(sql::Executor& executor, kafka::Record& record, End end) const;
  /// Where the event is, or would be stored.
  Task<RetryPlace> place_of(sql::Transaction& tx, Delivery& delivery) const;
  Task<bool> goes_first(sql::Transaction& tx, kafka::Record& record, RetryPlace place) const;
  Task<> insert(sql::Transaction& tx, Delivery& delivery, std::int64_t era) const;
  Task<> wake_partition(sql::Transaction& tx, kafka::Record& record) const;
  Task<> pass_on_mark(sql::Transaction& tx, kafka::Record& record) const;
  sql::TransactionOptions lane_lock(const kafka::Record& record) const;
  /// A statement for the row at this place in the record's lane: `sql` with a condition appended. The era is ignored.
  template <class... Values>
  sql::Query for_row(const kafka::Record& record, RetryPlace place, std::string_view sql, Values... values) const;

  sql::Database& database_;
  const std::string group_;
};

}  // namespace skerry::events::internal
