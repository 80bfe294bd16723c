// SPDX-License-Identifier: Apache-2.0
//
// The ledger is the table skerry_migrations, with a row for each applied migration. Released programs share it.
#pragma once

#include <boost/describe/class.hpp>

#include <map>
#include <string>

#include "skerry/sql/migration/steps.h"
#include "skerry/sql/transaction.h"

namespace skerry::sql::internal {

struct LedgerEntry {
  std::int64_t version = 0;
  std::string name;
  std::int64_t checksum = 0;
  std::string applied_at;
};
BOOST_DESCRIBE_STRUCT(LedgerEntry, (), (version, name, checksum, applied_at))

/// By MigrationVersion::key.
using Ledger = std::map<std::int64_t, LedgerEntry>;

Task<bool> has_own_table(Executor& db, std::string name);
Task<> create_own_table(Transaction& tx, std::string name, std::string columns);

/// Creates the table if it is missing, and makes room for the versions of the steps. Needs kSchemaLock.
Task<> prepare_ledger(Transaction& tx, std::span<const MigrationStep> steps);
/// Empty if there is no table.
Task<Ledger> read_ledger(Executor& db);
/// Under `skerry dev --watch`, the end of a message about an edited migration. Otherwise empty.
std::string reset_advice();
/// Fails if the step was applied with another text.
Result<> check_unchanged(const MigrationStep& step, const LedgerEntry& entry);
/// Also calls check_unchanged().
Task<bool> is_applied(Transaction& tx, const MigrationStep* step);
Task<> record_step(Transaction& tx, const MigrationStep* step, std::string ledger = "skerry_migrations");

/// For an empty ledger: looks for signs that the steps have run anyway. Precondition: there is a step.
Task<> check_fresh_start(Transaction& tx, std::span<const MigrationStep> steps, bool strict);

}  // namespace skerry::sql::internal
