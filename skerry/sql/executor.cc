// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/executor.h"

#include "skerry/sql/backend/answer.h"
#include "skerry/sql/backend/unique_key.h"
#include "skerry/sql/sqlite/error.h"

namespace skerry::sql {

Task<std::int64_t> internal::changes_of(Task<Answer> answer) {
  const Answer whole = co_await std::move(answer);
  co_return whole.changes;
}

std::vector<std::string> duplicate_columns(const Error& error) {
  std::vector<std::string> columns;
  for (const auto& [name, value] : error.details()) {
    if (name == internal::kDuplicateColumn) columns.push_back(value);
  }
  return columns;
}

Task<std::int64_t> Executor::execute(Query statement) {
  return internal::changes_of(write(std::move(statement.call_)));
}

Task<Row> Executor::only_row(Task<std::vector<Row>> rows) {
  std::vector<Row> found = co_await std::move(rows);
  if (found.empty()) co_return Error::not_found("not found");
  if (found.size() > 1) co_return too_many_rows(found.size());
  co_return std::move(found.front());
}

Task<> Executor::notify(std::string channel, std::string payload) {
  if (engine_ != Engine::kPostgres) co_await internal::needs_postgres("NOTIFY");
  co_await execute("select pg_notify(?, ?)", std::move(channel), std::move(payload));
}

}  // namespace skerry::sql
