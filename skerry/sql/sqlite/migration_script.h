// SPDX-License-Identifier: Apache-2.0
//
// When a migration rebuilds a table, SQLite drops its indexes, its triggers and its AUTOINCREMENT counter with it.
#pragma once

#include <string>

#include "skerry/sql/transaction.h"

namespace skerry::sql::internal {

/// Awaits `run`, which runs the script, and keeps the counters of the tables that it rebuilds. It is a hazard if a
/// table loses a trigger or a unique index that the script does not name.
Task<> run_sqlite_migration(Transaction& tx, std::string script, Task<> run, bool strict);

/// Awaits `run`, and then drops the script's temporary tables and undoes its pragmas that change what a write does.
Task<> restoring_connection(Transaction& tx, std::string script, Task<> run);

}  // namespace skerry::sql::internal
