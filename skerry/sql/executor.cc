// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/executor.h"

#include <algorithm>
#include <utility>

#include "skerry/sql/backend/answer.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/backend/unique_key.h"
#include "skerry/sql/sqlite/error.h"

namespace skerry::sql {
namespace {

bool writes_without_rows(std::string_view sql, Engine engine) {
  if (internal::starts_with_keyword(sql, engine, "SELECT")) return false;
  std::vector<internal::Token> tokens = internal::tokenize(sql, engine);
  std::erase_if(tokens, [](const internal::Token& token) { return token.depth > 0; });
  const auto find = [&tokens](std::initializer_list<std::string_view> keywords) {
    return std::ranges::find_if(tokens, [&](const internal::Token& token) { return token.is(keywords); });
  };
  if (tokens.empty() || find({"RETURNING"}) != tokens.end()) return false;
  const auto verb = tokens[0].is({"WITH"}) ? find({"SELECT", "INSERT", "UPDATE", "DELETE"}) : tokens.begin();
  return verb != tokens.end() &&
         (verb->is_write() || verb->is({"REPLACE", "TRUNCATE", "CREATE", "ALTER", "DROP", "DO"}));
}

bool writes_values(const std::vector<internal::Token>& tokens) {
  return std::ranges::none_of(tokens,
                              [](const internal::Token& token) { return token.depth == 0 && token.is({"SELECT"}); });
}

/// Of several rows, MySQL reports the key of the first or of the last, depending on their values.
bool has_several_rows(const std::vector<internal::Token>& tokens) {
  bool is_in_values = false;
  for (const internal::Token& token : tokens) {
    if (token.depth > 0) continue;
    if (token.is({"DUPLICATE", "CONFLICT"})) return false;
    if (token.text == "," && is_in_values) return true;
    is_in_values = is_in_values || token.is({"VALUES"});
  }
  return false;
}

/// Whether it has ON DUPLICATE KEY UPDATE, other than with a lone `a = a`, which stands for DO NOTHING.
bool updates_duplicate(const std::vector<internal::Token>& tokens) {
  const auto key = std::ranges::adjacent_find(
      tokens, [](const internal::Token& a, const internal::Token& b) { return a.is({"KEY"}) && b.is({"UPDATE"}); });
  return key != tokens.end() && (tokens.end() - key != 5 || key[2].text != key[4].text);
}

}  // namespace

Task<std::int64_t> internal::changes_of(Task<Answer> answer) {
  const Answer whole = co_await std::move(answer);
  co_return whole.changes;
}

Result<> internal::check_one_result(const Answer& answer) {
  if (answer.result_sets.empty() || answer.result_sets[0].size() == answer.rows.size()) return {};
  return fail(Error::internal("the procedure returned {} results; call it in batch() and read result_sets",
                              answer.result_sets.size())
                  .as_server_fault());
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

Error Executor::no_row() { return Error::not_found("not found"); }

Task<Row> Executor::fetch_only(internal::Call call, internal::RowCheck check) {
  if (writes_without_rows(call.sql, engine_)) {
    co_return Error::internal("exactly_one() needs a statement that returns rows; add RETURNING or use execute(): {}",
                              call.sql)
        .as_server_fault();
  }
  Result<std::vector<Row>> rows = co_await fetch(std::move(call), check).result();
  // The check's error comes back marked as the database's, which a client would not get to see.
  if (rows ? rows->empty() : rows.error().code() == Code::kNotFound && rows.error().message() == no_row().message())
    co_return no_row();
  std::vector<Row> found = co_await std::move(rows);
  if (found.size() > 1) co_return too_many_rows(found.size());
  co_return std::move(found.front());
}

Task<std::optional<std::int64_t>> Executor::fetch_key(std::string column, internal::Call call) {
  std::vector<internal::Token> tokens = internal::tokenize(call.sql, engine_);
  while (!tokens.empty() && tokens.back().text == ";") tokens.pop_back();
  const bool is_name = !column.empty() && std::ranges::all_of(column, internal::continues_word);
  const auto inserts = [](const internal::Token& token) { return token.is({"INSERT", "REPLACE"}); };
  if (!is_name || !writes_without_rows(call.sql, engine_) || std::ranges::none_of(tokens, inserts)) {
    co_return Error::internal("insert_returning() needs a column's name, then an INSERT without RETURNING: {}",
                              call.sql)
        .as_server_fault();
  }
  // MySQL reports the key of a row that an upsert finds only if it is told to.
  const bool updates = engine_ == Engine::kMysql && updates_duplicate(tokens);
  if (has_several_rows(tokens) || (updates && !writes_values(tokens))) {
    co_return Error::internal("insert_returning() is for one row, and on MySQL an upsert needs VALUES: {}", call.sql)
        .as_server_fault();
  }
  const std::string_view table = internal::inserted_table(tokens);
  const std::string key = fmt::format("{}{}{}", table, table.empty() ? "" : ".", column);
  const std::string_view last = tokens.back().text;
  call.sql.resize(static_cast<std::size_t>(last.data() + last.size() - call.sql.data()));
  if (updates) call.sql += fmt::format(", {0} = last_insert_id({0})", key);
  if (engine_ != Engine::kMysql) {
    call.sql += " returning " + column;
    const std::vector<Row> rows = co_await fetch(std::move(call), &check_all<std::int64_t>);
    if (rows.empty()) co_return std::nullopt;
    co_return co_await rows.front().as<std::int64_t>();
  }
  const internal::Answer answer = co_await write(std::move(call));
  if (answer.changes == 0 && (!updates || answer.generated_key == 0)) co_return std::nullopt;
  if (answer.generated_key == 0 || !std::in_range<std::int64_t>(answer.generated_key)) {
    co_return Error::internal("the insert has run, but MySQL reported no key from 1 to 2^63; is {} AUTO_INCREMENT?",
                              column)
        .as_server_fault();
  }
  co_return static_cast<std::int64_t>(answer.generated_key);
}

Task<> Executor::notify(std::string channel, std::string payload) {
  if (engine_ != Engine::kPostgres)
    co_await internal::needs_postgres("NOTIFY", engine_ == Engine::kMysql ? "MySQL" : "SQLite");
  co_await execute("select pg_notify(?, ?)", std::move(channel), std::move(payload));
}

}  // namespace skerry::sql
