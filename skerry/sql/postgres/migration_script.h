// SPDX-License-Identifier: Apache-2.0
//
// A migration may change the search path, as the output of pg_dump does, and so hide the table of applied migrations.
#pragma once

#include "skerry/sql/transaction.h"

namespace skerry::sql::internal::postgres {

/// Awaits `run`, and restores the search path if skerry_migrations no longer names the same table.
Task<> run_migration(Transaction& tx, Task<> run);

}  // namespace skerry::sql::internal::postgres
