// SPDX-License-Identifier: Apache-2.0
//
// A group's state for failed events: attempt counts, and the keys held until a dead letter is resolved. Both are stored
// in the service's database and survive a crash.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "skerry/events/dead_letter.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// Counts attempts per record position, both failures and process crashes.
class Attempts {
 public:
  explicit Attempts(std::string group) : group_(std::move(group)) {}
  static Task<> create_tables(sql::Database& database);

  /// Increments the attempt count and returns the new value.
  Task<std::uint32_t> count(sql::Database& database, RecordPosition position) const;
  /// Takes back the last count().
  Task<> uncount(sql::Database& database, RecordPosition position) const;
  Task<> forget(sql::Transaction& tx, RecordPosition position) const;
  /// Deletes entries, across all groups, last attempted before `horizon`.
  static Task<std::int64_t> prune(sql::Database& database, Time horizon);

 private:
  const std::string group_;
};

/// Held keys (AfterDeadLetter::kHoldKey) and the dead letters that block them.
class HeldKeys {
 public:
  explicit HeldKeys(std::string group) : group_(std::move(group)) {}
  static Task<> create_tables(sql::Database& database);

  Task<bool> is_held(sql::Executor& executor, std::string topic, std::string key) const;
  /// `died` is the original position of the dead-lettered event.
  Task<> hold(sql::Transaction& tx, std::string key, RecordPosition died) const;
  /// Marks the dead letter resolved. Releases the key if no others remain.
  Task<> release(sql::Transaction& tx, std::string key, RecordPosition died) const;
  /// Frees the key, whatever dead letters it is held for.
  Task<> release_all(sql::Transaction& tx, std::string topic, std::string key) const;

  /// A key, and the position of a dead event that it is held for.
  using Hold = std::pair<std::string, RecordPosition>;
  static constexpr std::int64_t kMaxListedHolds = 100'000;
  /// Up to kMaxListedHolds holds in the topic, those with the lowest offsets.
  Task<std::set<Hold>> list(sql::Executor& executor, std::string topic) const;

 private:
  const std::string group_;
};

}  // namespace skerry::events::internal
