// SPDX-License-Identifier: Apache-2.0
//
// What a move reads from PostgreSQL's catalog, and what it does around the copy. All of it applies to the connection's
// current schema.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/data_move/database/table_plan.h"
#include "skerry/sql/transaction.h"

namespace skerry::platform::data_move {

/// This table has no columns, and exists from before the migrations until the copy commits.
inline constexpr const char* kUnfinishedMarker = "skerry_unfinished_move";

Task<bool> has_tables(sql::Executor& server, std::string schema);
Task<TargetTables> read_tables(sql::Executor& executor);
/// Returns a table that has rows, other than those that the migrations of an unfinished move have inserted.
Task<std::optional<std::string>> find_occupied_table(sql::Executor& executor);

/// Drops the foreign keys and turns off the triggers, so that rows can come in any order and stay as they are. Returns
/// the statements that bring them back.
Task<std::vector<std::string>> suspend_rules(sql::Transaction& tx);
/// Makes each sequence continue behind its column's values. `used` has the last key that SQLite gave out, by table.
Task<> advance_sequences(sql::Transaction& tx, std::map<std::string, std::int64_t> used);
/// Refreshes the materialized views, and the planner's statistics.
Task<> refresh_derived_data(sql::Transaction& tx);

}  // namespace skerry::platform::data_move
