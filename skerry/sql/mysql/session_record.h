// SPDX-License-Identifier: Apache-2.0
//
// SessionRecord gives a migration that continues the session that it had. Settings are repeated. Variables and
// LAST_INSERT_ID() are stored in skerry_migration_variables, because the data that they came from may have changed.
#pragma once

#include <set>

#include "skerry/sql/migration/script.h"
#include "skerry/sql/transaction.h"

namespace skerry::sql::internal::mysql {

class SessionRecord {
 public:
  /// `database` is quoted.
  SessionRecord(Transaction& session, std::string_view database, std::int64_t key,
                std::span<const ScriptStatement> statements);

  /// Call it first, with the number of statements that have run.
  Task<> restore(std::size_t done);
  /// Call it before these statements commit.
  Task<> save(std::size_t first, std::size_t count);
  Task<> forget();

 private:
  Transaction& session_;
  const std::string table_;
  const std::int64_t key_;
  const std::span<const ScriptStatement> statements_;
  std::set<std::string> variables_;
};

}  // namespace skerry::sql::internal::mysql
