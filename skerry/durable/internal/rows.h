// SPDX-License-Identifier: Apache-2.0
//
// The statements that claim, renew and finish durable work, on all three engines.
//
// Bookkeeping runs apart from the user's transactions, at read committed. A serializable read of a small, busy table
// would make those abort each other. A batch reaches PostgreSQL together with its commit, so a process that freezes
// leaves no row locked.
#pragma once

#include <fmt/ranges.h>

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/sql/database.h"

namespace skerry::durable {

using Statements = std::vector<sql::Statement>;
using Results = std::vector<sql::StatementResult>;

inline sql::TransactionOptions apart() { return {.isolation = sql::Isolation::kReadCommitted}; }
Task<sql::StatementResult> run_apart(sql::Database& database, sql::Statement statement);

/// Inserts a row, or else overwrites the one with its key if that meets the condition. Either way, it locks the row.
struct RowClaim {
  std::string_view table;
  /// `columns` names at least two.
  std::vector<std::string_view> key, columns;
  /// Those of the key, of the other columns, and of the condition's parameters.
  std::vector<sql::Value> values;
  /// It calls the existing row `known`.
  std::string_view condition;

  Statements statements(sql::Engine engine) const;
  /// `results` begin with those of statements().
  static bool has_succeeded(sql::Engine engine, const Results& results);
};
Task<bool> claim_row(sql::Database& database, RowClaim claim);

/// Claims or renews the chosen rows. It passes over locked ones, so one frozen process holds up no other.
struct RowsUpdate {
  std::string_view table, key;
  /// What follows SET, and what follows WHERE, which may have an order and a limit.
  sql::Statement change, choice;
  std::string_view returning = {};
  std::string_view mysql_index = {};
};
Task<std::vector<sql::Row>> update_unlocked(sql::Database& database, RowsUpdate update);

/// Deletes finished rows. There is a list of values for each column or expression, with one value per row, and the
/// first is that of the primary key.
template <class First, class... Others>
Statements removal_of(sql::Engine engine, std::string_view table,
                      std::array<std::string_view, sizeof...(Others) + 1> columns, const std::vector<First>& first,
                      const std::vector<Others>&... others) {
  if (first.empty()) return {};
  if (engine != sql::Engine::kMysql) {
    return {{fmt::format("delete from {} where {} in (?)", table, fmt::join(columns, " in (?) and ")),
             sql::values(first, others...)}};
  }
  // For a list, MySQL may scan the table, and then waits for the rows of open transactions.
  Statements statements(first.size(),
                        {fmt::format("delete from {} where {} = ?", table, fmt::join(columns, " = ? and "))});
  for (std::size_t i = 0; i < first.size(); ++i) statements[i].arguments = sql::values(first[i], others[i]...);
  return statements;
}

struct OldRows {
  std::string_view table, key;
  /// An indexed column of milliseconds.
  std::string_view time;
  std::string_view condition = "true";
  /// MySQL has no partial indexes: the index that serves the condition, and its columns.
  std::string_view mysql_index = {}, mysql_order = {};
};
/// Deletes up to `limit` rows from before that time, oldest first, and returns their number.
Task<std::int64_t> delete_oldest(sql::Database& database, OldRows rows, std::int64_t before_ms, std::int64_t limit);

/// The table's name for a FROM clause. On MySQL, which would choose by statistics, it prescribes the index.
std::string by_index(sql::Engine engine, std::string_view table, std::string_view index);

}  // namespace skerry::durable
