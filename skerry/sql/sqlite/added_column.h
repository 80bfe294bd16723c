// SPDX-License-Identifier: Apache-2.0
//
// SQLite adds a column with `default current_timestamp` only to an empty table, so such a migration would pass its
// tests and fail in production. This adds it in the steps that SQLite allows, with the result that PostgreSQL has.
#pragma once

#include <optional>
#include <string_view>

#include "skerry/base/result.h"

struct sqlite3;

namespace skerry::sql::internal {

/// Call it in a transaction, right after `sql` has failed. Returns nothing if it failed for another reason. After an
/// error, the transaction must be rolled back.
std::optional<Result<>> add_column_with_current_time(sqlite3* connection, std::string_view sql);

}  // namespace skerry::sql::internal
