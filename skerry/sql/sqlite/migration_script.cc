// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/migration_script.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

// Each snapshot is one JSON object, to which max_rows does not apply.
constexpr const char* kGuardSnapshot =
    "select json_group_object(name, tbl_name) from sqlite_schema where type = 'trigger' or sql like 'create unique %'";
constexpr const char* kCounterSnapshot = "select json_group_object(name, seq) from sqlite_sequence";

constexpr const char* kTemporarySnapshot = "select json_group_array(name) from sqlite_temp_schema";
constexpr const char* kDropTemporaries =
    R"(select coalesce(group_concat(printf('drop %s if exists temp."%w"', type, name), ';'), '') )"
    "from sqlite_temp_schema where name not glob 'sqlite_*' and name not in (select value from json_each(?))";

constexpr std::array kRestoredPragmas{"ignore_check_constraints", "legacy_alter_table", "recursive_triggers"};

struct LostGuard {
  std::string name;
  std::string owner;
};
BOOST_DESCRIBE_STRUCT(LostGuard, (), (name, owner))

bool has_word(std::span<const Token> tokens, std::string_view word) {
  return std::ranges::any_of(tokens, [word](const Token& token) {
    std::string_view text = token.text;
    if (!token.is_word() && text.size() > 2) text = text.substr(1, text.size() - 2);  // in quotes
    return equals_ignoring_case(text, word);
  });
}

/// Not a hazard that `strict` refuses, since such a column is harmless until it is compared with a Timestamp.
void warn_of_time_default(std::span<const Token> tokens, bool strict) {
  bool follows_default = false;
  for (const Token& token : tokens) {
    if (follows_default && (token.is({"DATETIME"}) || (!strict && token.is({"CURRENT_TIMESTAMP"})))) {
      log::warning("a column's default time never equals a Timestamp on SQLite, so cursors skip or repeat rows",
                   {{"advice", "use current_timestamp with DatabaseOptions::strict, or pass the time as a parameter"}});
      return;
    }
    if (token.text != "(") follows_default = equals_ignoring_case(token.text, "default");
  }
}

}  // namespace

Task<> run_sqlite_migration(Transaction& tx, std::string script, Task<> run, bool strict) {
  const std::vector<Token> tokens = tokenize(script, Engine::kSqlite);
  warn_of_time_default(tokens, strict);
  if (!has_word(tokens, "drop")) co_return co_await std::move(run);
  const auto guards = co_await tx.one<std::string>(kGuardSnapshot);
  std::optional<std::string> counters;
  if (has_word(tokens, "rename") && !has_word(tokens, "sqlite_sequence")) {
    const auto has_counters = co_await tx.one("select 1 from sqlite_schema where name = 'sqlite_sequence'");
    if (has_counters) counters = co_await tx.one<std::string>(kCounterSnapshot);
  }
  co_await std::move(run);
  if (counters) {
    co_await tx.execute("update sqlite_sequence set seq = value from json_each(?) where key = name and value > seq",
                        counters);
  }
  const auto lost = co_await tx.query<LostGuard>(
      "select key as name, value as owner from json_each(?) where key not in (select name from sqlite_schema) "
      "and value collate nocase in (select name from sqlite_schema where type = 'table')",
      guards);
  for (const LostGuard& guard : lost) {
    if (has_word(tokens, guard.name)) continue;
    co_await report_hazard(
        strict, fmt::format("a migration loses the trigger or unique index {} of the table {}; create it again, or "
                            "drop it by name",
                            guard.name, guard.owner));
  }
}

Task<> restoring_connection(Transaction& tx, std::string script, Task<> run) {
  const std::vector<Token> tokens = tokenize(script, Engine::kSqlite);
  // RESET also loads the virtual tables that the output of `.dump` writes into the schema.
  std::string pragmas = has_word(tokens, "writable_schema") ? "pragma writable_schema = reset;" : "";
  for (const char* name : kRestoredPragmas) {
    if (!has_word(tokens, name)) continue;
    const int value = co_await tx.exactly_one<int>(fmt::format("pragma {}", name));
    pragmas += fmt::format("pragma {} = {};", name, value);
  }
  const auto temporaries = co_await tx.exactly_one<std::string>(kTemporarySnapshot);
  Result<> done = co_await run.result();
  Result<> restored = co_await tx.script(pragmas).result();  // a rollback would not undo them
  co_await std::move(done);
  co_await std::move(restored);
  const auto drops = co_await tx.exactly_one<std::string>(kDropTemporaries, temporaries);
  co_await tx.script(drops);
}

}  // namespace skerry::sql::internal
