// SPDX-License-Identifier: Apache-2.0
//
// Decides which column of PostgreSQL each column of an SQLite table goes into. Does no I/O.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/data_move/database/column_value.h"
#include "platform/data_move/database/sqlite_file.h"

namespace skerry::platform::data_move {

/// By name.
using TargetTables = std::map<std::string, std::vector<TargetColumn>>;

struct TablePlan {
  std::string source;
  std::string target;
  std::vector<SourceColumn> read = {};
  /// One for each of `read`, and then those that the outbox adds.
  std::vector<TargetColumn> written = {};
  /// Selects the rows that move, on both engines.
  std::string condition = "true";
  /// The key that SQLite fills in and PostgreSQL does not, or empty.
  std::string unnumbered_key = {};
};

/// False for the library's tables whose rows describe the engine that they are in.
bool has_rows_to_move(const std::string& table);
bool is_library_table(const std::string& table);

/// Case matters only where it tells two names apart. FAILED_PRECONDITION if the target lacks the table or a column.
Result<TablePlan> plan_table(const std::string& table, const std::vector<SourceColumn>& columns,
                             const TargetTables& target);

}  // namespace skerry::platform::data_move
