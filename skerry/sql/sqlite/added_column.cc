// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/added_column.h"

#include <sqlite3.h>

#include <algorithm>
#include <string>
#include <vector>

#include "skerry/base/defer.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/sqlite/error.h"

namespace skerry::sql::internal {
namespace {

// Makes the stand-in for the default unique in the text of the schema.
constexpr std::string_view kStandInMark = "/*skerry:default*/";

// Returns the last value that the script selects.
Result<std::string> run_column_step(sqlite3* connection, const std::string& script) {
  std::string selected;
  const auto keep = [](void* out, int, char** values, char**) {
    *static_cast<std::string*>(out) = values[0] != nullptr ? values[0] : "";
    return 0;
  };
  if (sqlite3_exec(connection, script.c_str(), keep, &selected, nullptr) == SQLITE_OK) return selected;
  return fail(sqlite_error(connection, sqlite3_extended_errcode(connection), "add a column"));
}

}  // namespace

std::optional<Result<>> add_column_with_current_time(sqlite3* connection, std::string_view sql) {
  if (!std::string_view(sqlite3_errmsg(connection)).contains("non-constant default")) return std::nullopt;
  const std::vector<Token> tokens = tokenize(sql, Engine::kSqlite);
  const auto find = [&tokens](std::initializer_list<std::string_view> words) {
    return std::ranges::find_if(tokens, [words](const Token& token) { return token.is(words); });
  };
  const auto add = find({"ADD"}), now = find({"CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"});
  if (now == tokens.end() || now - add < 3 || add == tokens.begin()) return std::nullopt;
  if (!now[-1].is({"DEFAULT"}) && !(now[-1].text == "(" && now[-2].is({"DEFAULT"}) && now[1].text == ")"))
    return std::nullopt;
  const std::string_view table = add[-1].text, column = add[add[1].is({"COLUMN"}) ? 2 : 1].text;

  const Result<std::string> time = run_column_step(connection, fmt::format("select {}", now->text));
  if (!time) return fail(time.error());
  Rewriter with_constant(sql);
  with_constant.replace(*now, fmt::format("{}'{}'", kStandInMark, *time));
  Result<std::string> done = run_column_step(connection, std::move(with_constant).finish());
  if (!done) return fail(std::move(done));
  // A row that is older than a column takes the value from the schema, until it is written again.
  sqlite3_db_config(connection, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
  const Defer restore([connection] {
    sqlite3_db_config(connection, SQLITE_DBCONFIG_ENABLE_TRIGGER, 1, nullptr);
    sqlite3_exec(connection, "pragma writable_schema = reset", nullptr, nullptr, nullptr);
  });
  done = run_column_step(connection, fmt::format("update {0} set {1} = {1}; pragma writable_schema = on; "
                                                 "update sqlite_schema set sql = replace(sql, '{2}''{3}''', '{4}') "
                                                 "where instr(sql, '{2}') > 0",
                                                 table, column, kStandInMark, *time, now->text));
  return done ? Result<>() : fail(std::move(done));
}

}  // namespace skerry::sql::internal
