// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/session_record.h"

#include <algorithm>

#include "skerry/sql/migration/ledger.h"
#include "skerry/sql/mysql/statement_text.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr const char* kVariablesTable = "skerry_migration_variables";
constexpr const char* kLastInsertId = "@@last_insert_id";

void add_variables(std::string_view sql, std::set<std::string>& names) {
  const std::vector<Token> tokens = tokenize(sql, Engine::kMysql);
  for (std::size_t i = 1; i + 1 < tokens.size(); ++i) {
    if (tokens[i].is({"LAST_INSERT_ID"})) names.insert(kLastInsertId);
    if (tokens[i].text != "@") continue;
    const auto at = static_cast<std::size_t>(tokens[i].text.data() - sql.data());
    if (std::string_view("@'\"`").contains(sql[at - 1])) continue;  // a setting or an account
    std::size_t end = at + 1;
    while (end < sql.size() && (continues_word(sql[end]) || sql[end] == '.')) ++end;
    if (std::string_view("'\"`").contains(sql[at + 1])) end += tokens[i + 1].text.size();
    if (end > at + 1) names.emplace(sql.substr(at, end - at));
  }
}

// Whether a SET assigns anything that ends with the session, apart from variables.
bool changes_session(std::string_view sql) {
  const std::vector<Token> tokens = tokenize(sql, Engine::kMysql);
  for (std::size_t i = 1; i + 1 < tokens.size(); ++i) {
    if (tokens[i - 1].depth != 0 || !tokens[i - 1].is({"SET", ","})) continue;
    const bool has_marks = tokens[i].text == "@" && tokens[i + 1].text == "@" && i + 2 < tokens.size();
    if (!tokens[has_marks ? i + 2 : i].is({"@", "GLOBAL", "PERSIST", "PERSIST_ONLY", "PASSWORD", "DEFAULT"}))
      return true;
  }
  return false;
}

Task<> repeat_setting(Transaction& session, std::string sql) {
  const std::string operation = scan_statement(sql).operation;
  if (operation == "SET" && !changes_session(sql)) co_return;
  const Result<> done = co_await session.script(sql).result();
  // A prepared statement may name what has since been dropped. If it is still needed, its EXECUTE fails.
  if (!done && operation != "PREPARE" && operation != "DEALLOCATE") co_await done.error();
}

// A prepared statement keeps the type that a variable had, so each `position` has its own.
Task<std::string> literal_of(Transaction& session, std::string variable, std::size_t position) {
  const Row row =
      co_await session.exactly_one(fmt::format("select {0}, concat('_', charset({0}), ' x', quote(hex({0})), ' collate "
                                               "`', collation({0}), '`') as literal -- {1}",
                                               variable, position));
  const Value& value = row.values().front();
  if (std::holds_alternative<std::monostate>(value)) co_return std::string("null");
  if (const auto* integer = std::get_if<std::int64_t>(&value)) co_return std::to_string(*integer);
  if (const auto* real = std::get_if<double>(&value)) co_return fmt::format("{:.17e}", *real);
  const std::string literal = co_await row.get<std::string>("literal");
  const auto* decimal = literal.starts_with("_binary") ? std::get_if<std::string>(&value) : nullptr;
  co_return decimal != nullptr ? *decimal : literal;
}

}  // namespace

SessionRecord::SessionRecord(Transaction& session, std::string_view database, std::int64_t key,
                             std::span<const ScriptStatement> statements)
    : session_(session), table_(fmt::format("{}.{}", database, kVariablesTable)), key_(key), statements_(statements) {
  for (const ScriptStatement& statement : statements) add_variables(statement.sql, variables_);
}

Task<> SessionRecord::restore(std::size_t done) {
  if (!variables_.empty()) {
    co_await create_own_table(
        session_, kVariablesTable,
        "version bigint, position bigint, assignments longtext not null, primary key (version, position)");
    co_await session_.script(fmt::format("delete from {} where version = {} and position >= {}", table_, key_, done));
  }
  const std::string find = fmt::format("select assignments from {} where version = ? and position = ?", table_);
  for (std::size_t i = 0; i < std::min(done, statements_.size()); ++i) {
    if (statements_[i].is_setting) co_await repeat_setting(session_, statements_[i].sql);
    if (variables_.empty()) continue;
    const auto assignments = co_await session_.one<std::string>(find, key_, static_cast<std::int64_t>(i));
    if (assignments) co_await session_.script(*assignments);
  }
}

Task<> SessionRecord::save(std::size_t first, std::size_t count) {
  if (variables_.empty()) co_return;
  std::set<std::string> changed;
  if (variables_.contains(kLastInsertId)) changed.insert(kLastInsertId);
  for (const ScriptStatement& statement : statements_.subspan(first, count)) {
    add_variables(statement.sql, changed);
    const std::string operation = scan_statement(statement.sql).operation;
    if (operation == "CALL" || operation == "EXECUTE") changed = variables_;
  }
  std::string assignments;
  for (const std::string& variable : changed) {
    const std::string literal = co_await literal_of(session_, variable, first);
    assignments += fmt::format("set {} = {};", variable, literal);
  }
  if (assignments.empty()) co_return;
  co_await session_.execute(fmt::format("insert into {} values (?, ?, ?)", table_), key_,
                            static_cast<std::int64_t>(first), std::move(assignments));
}

Task<> SessionRecord::forget() {
  if (!variables_.empty()) co_await session_.execute(fmt::format("delete from {} where version = ?", table_), key_);
}

}  // namespace skerry::sql::internal::mysql
