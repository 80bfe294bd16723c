// SPDX-License-Identifier: Apache-2.0
//
// OrderingGuard orders each aggregate's events for one group, using the rules in skerry/events/subscriber/ordering.h.
// Its state is in the service's database and changes in the transaction that handles the event. It thus stays
// consistent with the handler's writes after kill -9 and is available to the partition's next owner.
//
// Invariants, for each group, topic, source and subject:
//  1. skerry_ordering.sequence belongs to the last event that was handled, dead-lettered or skipped as missing.
//  2. skerry_parked holds only later events, except for one that another delivery has handled in the meantime. That one
//     is removed when its turn comes.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/events/subscriber/ordering.h"
#include "skerry/kafka/record.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// Maximum number of parked events released per sweep.
inline constexpr std::int64_t kMaxReleasesPerSweep = 200;
/// Maximum number of aggregates removed per prune(), to avoid blocking writers.
inline constexpr std::int64_t kMaxPrunedAggregates = 5'000;

/// Identifies an aggregate within a group.
struct AggregateKey {
  std::string topic;
  std::string source;
  std::string subject;
};

/// A parked event that is now due.
struct Release {
  kafka::Record record;
  /// The missing events before this one were skipped.
  bool gap_given_up = false;
};

/// Safe to use from any worker. Reference arguments must stay valid until the call completes.
class OrderingGuard {
 public:
  explicit OrderingGuard(std::string group) : group_(std::move(group)) {}

  static Task<> create_tables(sql::Database& database);

  Task<AggregatePosition> position(sql::Executor& executor, AggregateKey aggregate) const;
  /// Like position(), but other transactions on this aggregate wait until `tx` ends.
  Task<AggregatePosition> lock_position(sql::Transaction& tx, AggregateKey aggregate) const;
  Task<> set_position(sql::Transaction& tx, AggregateKey aggregate, AggregatePosition position) const;

  /// Stores an early event. Returns false if it is already parked.
  Task<bool> park(sql::Transaction& tx, AggregateKey aggregate, std::int64_t sequence, kafka::Record record) const;
  Task<> unpark(sql::Transaction& tx, AggregateKey aggregate, std::int64_t sequence) const;
  /// The parked event with this sequence.
  Task<std::optional<kafka::Record>> parked(sql::Executor& executor, AggregateKey aggregate,
                                            std::int64_t sequence) const;

  /// For each aggregate in the partition, returns the first parked event if it is no longer early or the options say to
  /// skip its gap.
  Task<std::vector<Release>> releases(sql::Executor& executor, kafka::TopicPartition partition,
                                      SubscribeOptions options) const;
  /// Deletes up to kMaxPrunedAggregates aggregates, across all groups, with no event since `horizon`, oldest first, and
  /// returns the count. Keeps those with parked events.
  static Task<std::int64_t> prune(sql::Database& database, Time horizon);

  /// Reserves a key for the owner of this partition. Returns false while the lease of another partition lasts.
  Task<bool> lease_key(sql::Database& database, kafka::TopicPartition holder, std::string key,
                       std::chrono::milliseconds duration) const;
  Task<> end_lease(sql::Database& database, kafka::TopicPartition holder, std::string key) const;

  /// Events parked in the partition.
  Task<std::int64_t> count(sql::Executor& executor, kafka::TopicPartition partition) const;

 private:
  const std::string group_;
};

}  // namespace skerry::events::internal
