// SPDX-License-Identifier: Apache-2.0
//
// upsert() lets one INSERT ... ON CONFLICT statement serve all engines. Use it for tables in which only one unique key
// can conflict, because MySQL reacts to any of them. See docs/build/databases.md.
//
//   co_await db.execute(sql::upsert(db, "insert into tags (name) values (?) on conflict do nothing"), "new");
#pragma once

#include <string>
#include <string_view>

#include "skerry/sql/executor.h"

namespace skerry::sql {

/// On MySQL, returns the statement with ON DUPLICATE KEY UPDATE; elsewhere, unchanged. DO NOTHING needs a list of
/// columns after the table or after ON CONFLICT. MySQL refuses a WHERE clause, and counts 1 for an inserted row, 2 for
/// an updated one, and 0 for one that stays as it is.
std::string upsert(const Executor& executor, std::string_view statement);

}  // namespace skerry::sql
