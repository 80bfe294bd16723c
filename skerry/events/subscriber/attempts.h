// SPDX-License-Identifier: Apache-2.0
//
// A group's state for failed events: attempt counts, and the keys held until a dead letter is resolved. Both are stored
// in the service's database and survive a crash.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "skerry/durable/internal/housekeeping.h"
#include "skerry/events/dead_letter.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// Counts attempts per record position, both failures and process crashes. It also knows how many attempts in a row
/// were interrupted: they started, and no end was recorded.
class Attempts {
 public:
  explicit Attempts(std::string group) : group_(std::move(group)), running_(group_ + " running") {}
  static Task<> create_tables(sql::Database& database);

  struct Started {
    std::uint32_t attempt = 0;
    /// The interrupted attempts just before this one. All but the first of them ran alone.
    std::uint32_t interruptions = 0;
  };
  /// Counts an attempt before it runs. After an interruption, it refuses with nullopt unless the attempt runs `alone`.
  Task<std::optional<Started>> start(sql::Database& database, durable::Housekeeping& house, RecordPosition position,
                                     bool alone) const;
  /// Records the end of a failed attempt, adds `change` to the count and returns the new value.
  Task<std::uint32_t> end(sql::Database& database, RecordPosition position, std::int32_t change) const;
  durable::Statements removal_of(const RecordPosition& position) const;
  /// Deletes entries, across all groups, last attempted before `horizon`.
  static Task<std::int64_t> prune(sql::Database& database, Time horizon);

 private:
  const std::string group_;
  // The consumer of the rows that count interruptions. Instances that insert without naming the columns may share the
  // table, so it cannot have another one.
  const std::string running_;
};

/// A key keeps the copies of this many held events, the latest ones.
inline constexpr std::int64_t kMaxHeldCopies = 10'000;

/// Held keys (AfterDeadLetter::kHoldKey) and the dead letters that block them.
///
/// skerry_held_keys has a row for each such letter. skerry_held_events adds the letter's turn within its key, and a
/// copy of an event that was only held. A hold that an instance without that table wrote is ordered by its offset.
class HeldKeys {
 public:
  explicit HeldKeys(std::string group) : group_(std::move(group)) {}
  static Task<> create_tables(sql::Database& database);

  Task<bool> is_held(sql::Executor& executor, std::string topic, std::string key) const;
  /// True if the key is held for this letter and for an earlier one.
  Task<bool> has_earlier(sql::Executor& executor, std::string key, RecordPosition died) const;
  /// Returns the copy of the key's earliest dead letter, if it has one.
  Task<std::optional<kafka::Record>> first_copy(sql::Executor& executor, std::string topic, std::string key) const;
  /// `died` is the original position of the dead-lettered event. One that is held already keeps its turn.
  Task<> hold(sql::Transaction& tx, std::string key, RecordPosition died,
              std::optional<kafka::Record> copy = std::nullopt) const;
  /// Gives a hold the position at which its event has died again.
  Task<> move(sql::Transaction& tx, std::string key, RecordPosition from, RecordPosition to) const;
  /// Marks the dead letter resolved. Releases the key if no others remain.
  Task<> release(sql::Transaction& tx, std::string key, RecordPosition died) const;
  /// Frees the key, whatever dead letters it is held for.
  Task<> release_all(sql::Transaction& tx, std::string topic, std::string key) const;
  /// Deletes the turns and copies, across all groups, whose hold is gone.
  static Task<> prune(sql::Database& database);

  /// A key, and the position of a dead event that it is held for.
  using Hold = std::pair<std::string, RecordPosition>;
  static constexpr std::int64_t kMaxListedHolds = 100'000;
  /// Up to kMaxListedHolds holds in the topic, those with the lowest offsets.
  Task<std::set<Hold>> list(sql::Executor& executor, std::string topic) const;

 private:
  Task<bool> has_hold(sql::Executor& executor, std::string key, RecordPosition died) const;
  Task<bool> has_turn(sql::Executor& executor, std::string key, RecordPosition died) const;

  const std::string group_;
};

}  // namespace skerry::events::internal
