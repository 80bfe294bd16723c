// SPDX-License-Identifier: Apache-2.0
//
// RollbackWatch finds out whether the schema has a RAISE(ROLLBACK) or an ON CONFLICT ROLLBACK. With those, one rejected
// statement makes SQLite undo every transaction of a group commit, so each transaction must commit alone.
#pragma once

#include <cstdint>
#include <optional>

#include "skerry/sql/sqlite/connection.h"

namespace skerry::sql::internal {

/// Used by the task that holds the write connection.
class RollbackWatch {
 public:
  /// Call it inside a write transaction, where it does not block. False also if look() has not seen today's schema.
  bool allows_group(Connection& connection);
  /// Reads the schema if it has changed. Call it after a commit, on the blocking pool.
  void look(Connection& connection);

 private:
  std::optional<std::int64_t> schema_version_;
  bool can_roll_back_ = false;
};

}  // namespace skerry::sql::internal
