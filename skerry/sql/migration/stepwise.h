// SPDX-License-Identifier: Apache-2.0
//
// Runs a migration without a transaction on PostgreSQL. The table skerry_migration_progress counts the statements that
// have run, so that the next attempt continues after them. mysql/migration.h shares that count.
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <span>
#include <vector>

#include "skerry/sql/migration/script.h"
#include "skerry/sql/migration/steps.h"
#include "skerry/sql/transaction.h"

namespace skerry::sql::internal {

inline constexpr const char* kProgressTable = "skerry_migration_progress";

struct Progress {
  std::uint32_t statements = 0;
  std::uint32_t checksum = 0;
};
BOOST_DESCRIBE_STRUCT(Progress, (), (statements, checksum))

/// Fails if the applied statements have changed.
Result<> check_progress(std::span<const ScriptStatement> statements, Progress progress);
/// Returns the next statement, or all that are between a BEGIN and its COMMIT, and counts them.
std::span<const ScriptStatement> take_block(std::span<const ScriptStatement> statements, Progress& progress);
Error stopped_at(const ScriptStatement& statement, Error cause);
/// A statement fails by itself if its temporary table is gone, unless that table was hiding a permanent one.
Task<> check_lost_temporaries(Transaction& session, std::span<const ScriptStatement> statements, std::size_t done);

/// The keys of the migrations that have stopped halfway.
Task<std::vector<std::int64_t>> partial_migrations(Executor& db);

/// Fails if the step starts with the statements that the partial migration `key` has applied.
Task<> check_not_begun_as(Executor& db, std::int64_t key, const MigrationStep* step,
                          std::span<const ScriptStatement> statements);

/// `session` comes from Backend::without_transaction. Returns false if another instance has applied the step.
Task<bool> apply_stepwise(Transaction& session, const MigrationStep* step, std::span<const ScriptStatement> statements,
                          std::chrono::milliseconds lock_timeout);

}  // namespace skerry::sql::internal
