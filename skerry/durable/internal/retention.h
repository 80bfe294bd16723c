// SPDX-License-Identifier: Apache-2.0
//
// Retention tells which rows of a table have expired, without trusting a wall clock that has jumped ahead.
#pragma once

#include <chrono>

#include "skerry/durable/internal/decisions.h"
#include "skerry/durable/internal/rows.h"

namespace skerry::durable {

/// For one task at a time.
class Retention {
 public:
  Retention(sql::Database& database, OldRows rows, std::chrono::milliseconds keep)
      : database_(database), rows_(rows), keep_(keep) {}

  /// The rows from before the result have expired. If even the newest row has expired at the first call, the clock is
  /// as likely to be wrong as the rows are to be old, so the time since that row counts as a jump.
  Task<std::int64_t> horizon(std::int64_t now_ms);

 private:
  sql::Database& database_;
  const OldRows rows_;
  const std::chrono::milliseconds keep_;
  RetentionClock clock_;
  bool has_begun_ = false;
};

}  // namespace skerry::durable
