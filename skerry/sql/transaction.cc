// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/transaction.h"

#include <algorithm>

#include "skerry/async/finally.h"
#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/error_marks.h"
#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/slow_query.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/backend/unreadable.h"

namespace skerry::sql {
namespace {

using internal::SlowQuery;

// The text of a statement may depend on its lists. Neighbours with the same text still run together.
Task<std::int64_t> run_each_with_lists(internal::TransactionTurn& turn, Engine engine, std::string sql,
                                       std::vector<std::vector<Value>> lists) {
  std::vector<std::pair<std::string, std::vector<std::vector<Value>>>> runs;
  for (std::vector<Value>& arguments : lists) {
    std::string text = sql;
    co_await internal::bind_lists(engine, text, arguments);
    if (runs.empty() || runs.back().first != text) runs.emplace_back().first = std::move(text);
    runs.back().second.push_back(std::move(arguments));
  }
  std::int64_t changes = 0;
  for (auto& run : runs) changes += co_await turn.run_each(std::move(run.first), std::move(run.second));
  co_return changes;
}

Task<std::int64_t> refuse_each(Error error) { co_return error; }

}  // namespace

// No check is needed: the caller maps the rows before the transaction commits.
Task<std::vector<Row>> Transaction::fetch(internal::Call call, internal::RowCheck) {
  internal::Answer answer = co_await write(std::move(call));
  co_await internal::check_one_result(answer);
  co_return std::move(answer.rows);
}

Task<internal::Answer> Transaction::write(internal::Call call) {
  SlowQuery slow(engine(), slow_query_threshold_, call.sql);
  co_await internal::bind_call(engine(), call);
  co_return co_await SlowQuery::watch(
      std::move(slow), internal::with_marks(turn_.run(std::move(call.sql), std::move(call.arguments), call.timeout)));
}

Task<> Transaction::stream_rows(internal::Call call, internal::RowSink consume) {
  SlowQuery slow(engine(), slow_query_threshold_, call.sql);
  co_await internal::bind_call(engine(), call);
  internal::CallbackErrors errors;
  co_await errors.mark_others(SlowQuery::watch_stream(
      std::move(slow), [&](internal::RowSink sink) { return turn_.stream(std::move(call), std::move(sink)); },
      [&](Row row) { return errors.watch(consume(std::move(row))); }));
}

Task<std::vector<StatementResult>> Transaction::batch(std::vector<Statement> statements) {
  SlowQuery slow(engine(), slow_query_threshold_, statements);
  co_await internal::bind_lists(engine(), statements);
  co_return co_await SlowQuery::watch(std::move(slow), internal::with_marks(turn_.run_batch(std::move(statements))));
}

Task<std::int64_t> Transaction::execute_each(std::string_view sql, std::vector<std::vector<Value>> lists) {
  for (const std::vector<Value>& arguments : lists) {
    if (Result<> readable = internal::check_readable(arguments); !readable) return refuse_each(readable.error());
  }
  const bool has_lists = std::ranges::any_of(lists, internal::has_list);
  if (!has_lists) {
    for (std::vector<Value>& arguments : lists) internal::remove_marks(engine(), arguments);
  }
  Task<std::int64_t> each = has_lists ? run_each_with_lists(turn_, engine(), std::string(sql), std::move(lists))
                                      : turn_.run_each(std::string(sql), std::move(lists));
  return SlowQuery::watch({engine(), slow_query_threshold_, sql}, internal::with_marks(std::move(each)));
}

Task<> Transaction::script(std::string_view sql) {
  return SlowQuery::watch({engine(), slow_query_threshold_, sql},
                          internal::with_marks(turn_.run_script(std::string(sql))));
}

Task<> Transaction::savepoint(std::function<Task<>()> body) {
  co_await internal::with_marks(turn_.begin_savepoint());
  co_await finally(std::move(body),
                   [this, calls = on_commit_.size()](bool succeeded) -> Task<> {
                     Result<> ended = co_await internal::with_marks(turn_.end_savepoint(succeeded)).result();
                     if (!succeeded || !ended) on_commit_.resize(calls);
                     co_await std::move(ended);
                   },
                   {.timeout = internal::kFinishLimit});
}

Task<> Transaction::lock(std::string name) { return internal::with_marks(turn_.lock(std::move(name))); }

Task<std::int64_t> Transaction::copy_rows(std::string table, std::vector<std::string> columns,
                                          std::vector<std::vector<Value>> rows) {
  if (rows.empty()) co_return 0;
  for (auto& row : rows) {
    co_await internal::check_readable(row);
    internal::remove_marks(engine(), row);
    if (row.size() != columns.size()) {
      co_return Error::internal("got a row of {} values for {} columns of {}", row.size(), columns.size(), table)
          .as_server_fault();
    }
  }
  std::string target = internal::quote_identifier(table);
  if (const std::size_t dot = target.find('.'); dot != std::string::npos) target.replace(dot, 1, "\".\"");
  std::string names;
  for (const std::string& column : columns)
    names.append(names.empty() ? "" : ", ") += internal::quote_identifier(column);
  co_return co_await internal::with_marks(turn_.copy_rows(fmt::format("{} ({})", target, names), std::move(rows)));
}

Task<std::int64_t> Transaction::copy_in(std::string sql, std::function<Task<std::string>()> read) {
  internal::CallbackErrors errors;
  co_return co_await errors.mark_others(turn_.copy_in(std::move(sql), [&] { return errors.watch(read()); }));
}

Task<std::int64_t> Transaction::copy_out(std::string sql, std::function<Task<>(std::string)> consume) {
  internal::CallbackErrors errors;
  co_return co_await errors.mark_others(
      turn_.copy_out(std::move(sql), [&](std::string row) { return errors.watch(consume(std::move(row))); }));
}

}  // namespace skerry::sql
