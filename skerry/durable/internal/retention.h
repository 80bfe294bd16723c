// SPDX-License-Identifier: Apache-2.0
//
// Retention tells which rows of a table have expired, without trusting a wall clock that has jumped ahead.
#pragma once

#include <chrono>

#include "skerry/base/internal/clock_jumps.h"
#include "skerry/durable/internal/rows.h"

namespace skerry::durable {

/// The earlier of the database's time and this machine's `clock`, so that it takes both to be ahead for rows to expire.
std::int64_t expiry_time(skerry::internal::RetentionClock& clock, std::int64_t database_ms);

/// For one task at a time.
class Retention {
 public:
  Retention(sql::Database& database, OldRows rows, std::chrono::milliseconds keep)
      : database_(database), rows_(rows), keep_(keep) {}

  /// The rows from before the result have expired. `now_ms` is the database's time.
  Task<std::int64_t> horizon(std::int64_t now_ms);

 private:
  sql::Database& database_;
  const OldRows rows_;
  const std::chrono::milliseconds keep_;
  skerry::internal::RetentionClock clock_;
  bool has_begun_ = false;
};

}  // namespace skerry::durable
