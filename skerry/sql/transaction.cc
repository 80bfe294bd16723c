// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/transaction.h"

#include "skerry/async/finally.h"
#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/postgres/text_format.h"

namespace skerry::sql {

// No check is needed: the caller maps the rows before the transaction commits.
Task<std::vector<Row>> Transaction::fetch(std::string sql, std::vector<Value> arguments, internal::RowCheck) {
  internal::Answer answer = co_await turn_.run(std::move(sql), std::move(arguments));
  co_return std::move(answer.rows);
}

Task<internal::Answer> Transaction::write(std::string sql, std::vector<Value> arguments) {
  return turn_.run(std::move(sql), std::move(arguments));
}

Task<std::vector<StatementResult>> Transaction::batch(std::vector<Statement> statements) {
  return turn_.run_batch(std::move(statements));
}

Task<std::int64_t> Transaction::execute_each(std::string_view sql, std::vector<std::vector<Value>> lists) {
  return turn_.run_each(std::string(sql), std::move(lists));
}

Task<> Transaction::script(std::string_view sql) { return turn_.run_script(std::string(sql)); }

Task<> Transaction::savepoint(std::function<Task<>()> body) {
  co_await turn_.begin_savepoint();
  co_await finally(std::move(body),
                   [this, calls = on_commit_.size()](bool succeeded) -> Task<> {
                     Result<> ended = co_await turn_.end_savepoint(succeeded).result();
                     if (!succeeded || !ended) on_commit_.resize(calls);
                     co_await std::move(ended);
                   },
                   {.timeout = internal::kFinishLimit});
}

Task<> Transaction::lock(std::string name) { return turn_.lock(std::move(name)); }

Task<std::int64_t> Transaction::copy_rows(std::string table, std::vector<std::string> columns,
                                          std::vector<std::vector<Value>> rows) {
  if (rows.empty()) co_return 0;
  for (const auto& row : rows) {
    if (row.size() != columns.size()) {
      co_return Error::internal("got a row of {} values for {} columns of {}", row.size(), columns.size(), table);
    }
  }
  std::string target = internal::quote_identifier(table);
  if (const std::size_t dot = target.find('.'); dot != std::string::npos) target.replace(dot, 1, "\".\"");
  std::string names;
  for (const std::string& column : columns)
    names.append(names.empty() ? "" : ", ") += internal::quote_identifier(column);
  co_return co_await turn_.copy_rows(fmt::format("{} ({})", target, names), std::move(rows));
}

Task<std::int64_t> Transaction::copy_in(std::string sql, std::function<Task<std::string>()> read) {
  return turn_.copy_in(std::move(sql), std::move(read));
}

Task<std::int64_t> Transaction::copy_out(std::string sql, std::function<Task<>(std::string)> consume) {
  return turn_.copy_out(std::move(sql), std::move(consume));
}

}  // namespace skerry::sql
