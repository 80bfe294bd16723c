// SPDX-License-Identifier: Apache-2.0
//
// While a report or a dump holds a snapshot, PostgreSQL keeps all deleted rows, and a read from the start of the outbox
// visits each. OutboxFloor finds a position below which no row exists, and none can commit any more.
//
// A writer locks the table before it draws a position. So once all who held that lock after a position was seen have
// ended, the rows up to that position are final. A failover or a truncation hands out positions again, so the floor
// applies only in the era in which it was found. A full scan now and then finds rows that were put back by hand.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "skerry/durable/internal/decisions.h"
#include "skerry/durable/internal/rows.h"

namespace skerry::durable {

/// For the tasks of one worker.
class OutboxFloor {
 public:
  explicit OutboxFloor(std::chrono::seconds full_scan_interval = std::chrono::minutes(1))
      : full_scan_interval_(full_scan_interval) {}

  void note_seen(std::int64_t position) { seen_ = std::max(seen_, position); }
  /// Call it before the first read, and then now and then. It asks the database only after many rows have passed.
  Task<> raise(sql::Database& database);
  /// An SQL condition that all rows meet. Appends its arguments.
  std::string condition(std::vector<sql::Value>& arguments) const;

 private:
  void watch_snapshot(std::string oldest);

  const std::chrono::seconds full_scan_interval_;
  std::string era_;
  std::int64_t seen_ = 0;
  std::int64_t floor_ = 0;
  /// The positions below this are final once `writers_` have ended.
  std::int64_t candidate_ = 0;
  std::set<std::string> writers_;
  Moment next_full_scan_;
  /// The oldest snapshot at the last full scan, and `seen_` when it was first noticed or last reported.
  std::string snapshot_;
  std::int64_t seen_at_snapshot_ = 0;
};

}  // namespace skerry::durable
