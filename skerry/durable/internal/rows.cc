// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/rows.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "skerry/base/check.h"

namespace skerry::durable {
namespace {

Task<std::vector<sql::Row>> update_one_by_one(sql::Transaction& tx, const RowsUpdate* update, std::string choice) {
  const std::vector<sql::Row> keys = co_await tx.query(choice, update->choice.arguments);
  const std::string change =
      fmt::format("update {} set {} where {} = ?", update->table, update->change.sql, update->key);
  const std::string read = fmt::format("select {} from {} where {} = ?", update->returning, update->table, update->key);
  Statements statements;
  for (const sql::Row& key : keys) {
    statements.push_back({change, update->change.arguments});
    statements.back().arguments.push_back(key.values().front());
    if (!update->returning.empty()) statements.push_back({read, sql::values(key.values().front())});
  }
  Results results = co_await tx.batch(std::move(statements));
  std::vector<sql::Row> rows;
  for (sql::StatementResult& result : results) std::ranges::move(result.rows, std::back_inserter(rows));
  co_return rows;
}

}  // namespace

Task<sql::StatementResult> run_apart(sql::Database& database, sql::Statement statement) {
  Statements statements;
  statements.push_back(std::move(statement));
  Results results = co_await database.batch(apart(), std::move(statements));
  co_return std::move(results.front());
}

Statements RowClaim::statements(sql::Engine engine) const {
  const std::vector<char> marks(key.size() + columns.size(), '?');
  SKERRY_CHECK(values.size() >= marks.size(), "a claim lacks the values of some columns");
  const std::string row =
      fmt::format("({}, {}) values ({})", fmt::join(key, ", "), fmt::join(columns, ", "), fmt::join(marks, ", "));
  if (engine != sql::Engine::kMysql) {
    return {
        {fmt::format("insert into {} as known {} on conflict ({}) do update set ({}) = (excluded.{}) where {}", table,
                     row, fmt::join(key, ", "), fmt::join(columns, ", "), fmt::join(columns, ", excluded."), condition),
         values}};
  }
  std::vector<sql::Value> columns_first = values;
  std::rotate(columns_first.begin(), columns_first.begin() + std::ssize(key),
              columns_first.begin() + std::ssize(marks));
  return {{fmt::format("insert into {0} {1} on duplicate key update {2} = {2}", table, row, key.back()),
           std::vector(values.begin(), values.begin() + std::ssize(marks))},
          {fmt::format("update {} as known set {} = ? where {} = ? and ({})", table, fmt::join(columns, " = ?, "),
                       fmt::join(key, " = ? and "), condition),
           std::move(columns_first)}};
}

bool RowClaim::has_succeeded(sql::Engine engine, const Results& results) {
  return results.at(0).changes > 0 || (engine == sql::Engine::kMysql && results.at(1).changes > 0);
}

Task<bool> claim_row(sql::Database& database, RowClaim claim) {
  const Results results = co_await database.batch(apart(), claim.statements(database.engine()));
  co_return RowClaim::has_succeeded(database.engine(), results);
}

Task<std::vector<sql::Row>> update_unlocked(sql::Database& database, RowsUpdate update) {
  const sql::Engine engine = database.engine();
  const std::string choice =
      fmt::format("select {} from {} where {}{}", update.key, by_index(engine, update.table, update.mysql_index),
                  update.choice.sql, engine == sql::Engine::kSqlite ? "" : " for update skip locked");
  if (engine == sql::Engine::kMysql) {
    co_return co_await database.transaction(
        apart(), [&](sql::Transaction& tx) { return update_one_by_one(tx, &update, choice); });
  }
  // PostgreSQL may run the subquery of `in` repeatedly, and then exceed its limit.
  const std::string chosen = engine == sql::Engine::kSqlite ? "in (" + choice + ")" : "= any(array(" + choice + "))";
  sql::Statement statement = std::move(update.change);
  statement.sql = fmt::format("update {} set {} where {} {}{}{}", update.table, statement.sql, update.key, chosen,
                              update.returning.empty() ? "" : " returning ", update.returning);
  std::ranges::move(update.choice.arguments, std::back_inserter(statement.arguments));
  sql::StatementResult updated = co_await run_apart(database, std::move(statement));
  co_return std::move(updated.rows);
}

Task<std::int64_t> delete_oldest(sql::Database& database, OldRows rows, std::int64_t before_ms, std::int64_t limit) {
  const bool on_mysql = database.engine() == sql::Engine::kMysql;
  const bool has_hint = on_mysql && !rows.mysql_index.empty();
  const std::string oldest = fmt::format("from {} where {} and {} < ?1 order by {} limit ?2", rows.table,
                                         rows.condition, rows.time, has_hint ? rows.mysql_order : rows.time);
  sql::Statement statement{"delete " + oldest, sql::values(before_ms, limit)};
  if (has_hint) statement.sql = fmt::format("delete /*+ index({} {}) */ {}", rows.table, rows.mysql_index, oldest);
  if (!on_mysql) {
    // The outer condition keeps a row that changes while the statement runs. The sum keeps its index out of the plan.
    statement.sql = fmt::format("delete from {0} where {1} + 0 < ?1 and ({2}) in (select {2} {3})", rows.table,
                                rows.time, rows.key, oldest);
  }
  const sql::StatementResult deleted = co_await run_apart(database, std::move(statement));
  co_return deleted.changes;
}

std::string by_index(sql::Engine engine, std::string_view table, std::string_view index) {
  if (engine != sql::Engine::kMysql || index.empty()) return std::string(table);
  return fmt::format("{} force index ({})", table, index);
}

}  // namespace skerry::durable
