// SPDX-License-Identifier: Apache-2.0
//
// RetryQueue stores the events of one group that wait for another attempt, and the later events of their keys. A lane
// is the events with one key in one partition, in the order of their offsets.
//
// Invariant: the first event of a lane has a due time, so the sweep finds it. Transactions that change a lane hold its
// lock.
#pragma once

#include <chrono>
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

/// Safe to use from any worker. Reference arguments must stay valid until the call completes.
class RetryQueue {
 public:
  RetryQueue(sql::Database& database, std::string group) : database_(database), group_(std::move(group)) {}
  static Task<> create_tables(sql::Database& database);

  /// The lowest offset in the record's lane, if it has any events.
  Task<std::optional<std::int64_t>> first_offset(kafka::Record& record) const;
  /// Stores an event that has failed, with its attempts, or updates it.
  Task<> postpone(Delivery& delivery, std::chrono::nanoseconds delay) const;
  /// Stores the event if its lane has events up to its offset, and returns whether it did or the event was there.
  Task<bool> join(Delivery& delivery) const;
  /// Returns true and restores the record and its attempts if the event is stored, due and the first of its lane.
  Task<bool> resume(Delivery& delivery) const;
  /// Removes the event, and returns the next one of its lane.
  Task<std::optional<kafka::Record>> remove(kafka::Record& record) const;

  /// Up to kMaxDueRetries events, those that have been due for longest.
  Task<std::vector<kafka::Record>> due(kafka::TopicPartition partition) const;
  Task<std::int64_t> count(kafka::TopicPartition partition) const;
  Task<bool> has_events(std::string topic) const;

 private:
  Task<std::optional<std::int64_t>> first_offset(sql::Executor& executor, kafka::Record& record) const;
  Task<> insert(sql::Transaction& tx, Delivery& delivery) const;
  Task<> pass_on_mark(sql::Transaction& tx, kafka::Record& record) const;
  sql::TransactionOptions lane_lock(const kafka::Record& record) const;
  /// A statement for the record's row: `sql` with a condition appended, and `arguments` followed by the condition's.
  sql::Statement for_row(std::string_view sql, std::vector<sql::Value> arguments, const kafka::Record& record) const;

  sql::Database& database_;
  const std::string group_;
};

}  // namespace skerry::events::internal
