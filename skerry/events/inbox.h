// SPDX-License-Identifier: Apache-2.0
//
// Inbox records, by source and id, which events a group has handled. It lives in the service's database and is written
// in the same transaction as the handler's changes, so an event that is delivered at least once takes effect exactly
// once.
//
//   co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
//     if (!co_await inbox.claim(tx, "payment", event.source, event.id)) co_return;     // already handled
//     co_await charge(tx, event);
//   });
//
// Subscriptions do this automatically (skerry/events/subscribe.h). Use the class directly for events that arrive some
// other way. Duplicates are detected only until their id is pruned (BusOptions::inbox_retention).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "skerry/async/task.h"
#include "skerry/events/cloud_event.h"
#include "skerry/sql/database.h"

namespace skerry::events {

/// The maximum number of ids that one prune() removes, so that it does not hold up other writers.
inline constexpr std::int64_t kMaxPrunedIds = 5'000;

/// Thread-safe. The database must outlive the inbox.
class Inbox {
 public:
  /// Call create_tables() before the first use.
  explicit Inbox(sql::Database& database) : database_(database) {}
  Inbox(const Inbox&) = delete;
  Inbox& operator=(const Inbox&) = delete;

  Task<> create_tables();

  /// Marks the event as handled by the group when `tx` commits. Returns false if it is already marked. `tx` must
  /// outlive the task.
  Task<bool> claim(sql::Transaction& tx, std::string group, std::string source, std::string id);
  /// Returns true if a committed transaction has claimed the event. Works inside and outside a transaction.
  static Task<bool> was_handled(sql::Executor& executor, std::string group, std::string source, std::string id);

  /// Removes up to kMaxPrunedIds ids recorded before `horizon`, oldest first, and returns their number.
  Task<std::int64_t> prune(Time horizon);

 private:
  sql::Database& database_;
};

}  // namespace skerry::events
