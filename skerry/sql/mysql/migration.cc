// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/migration.h"

#include <algorithm>

#include "skerry/sql/backend/linked_mysql.h"
#include "skerry/sql/migration/ledger.h"
#include "skerry/sql/mysql/session_record.h"
#include "skerry/sql/mysql/statement_text.h"

namespace skerry::sql::internal::mysql {
namespace {

struct DroppedName {
  /// Unless they are set: the session's database, and all its tables.
  std::optional<std::string> database, table;
};

std::vector<DroppedName> dropped_if_they_exist(std::span<const ScriptStatement> statements) {
  std::vector<DroppedName> names;
  std::optional<std::string> database;
  for (const ScriptStatement& statement : statements) {
    const std::vector<Token> all = tokenize(statement.sql, Engine::kMysql);
    const std::span<const Token> tokens(std::ranges::find_if(all, &Token::is_word), all.end());
    if (tokens.size() > 1 && tokens[0].is({"USE"})) database = tokens[1].name();
    if (tokens.size() < 5 || !tokens[0].is({"DROP"}) || !tokens[2].is({"IF"})) continue;
    if (tokens[1].is({"DATABASE", "SCHEMA"})) names.push_back({tokens[4].name(), std::nullopt});
    if (!tokens[1].is({"TABLE", "TABLES"})) continue;
    for (std::size_t i = 4; i < tokens.size(); ++i) {
      if (i == 4 || tokens[i - 1].text == ",") {
        names.push_back({database, tokens[i].name()});
      } else if (tokens[i - 1].text == ".") {
        names.back() = {tokens[i - 2].name(), tokens[i].name()};
      }
    }
  }
  return names;
}

// A dump drops each table before it creates it, so without a baseline it would empty the database that it was made of.
Task<> check_nothing_is_replaced(Transaction& session, std::span<const ScriptStatement> statements) {
  const std::vector<DroppedName> names = dropped_if_they_exist(statements);
  for (const DroppedName& name : names) {
    const auto found = co_await session.one(
        "select 1 from information_schema.tables where table_schema = coalesce(?, database()) and (?2 is null or "
        "table_name = ?2) limit 1",
        name.database, name.table);
    if (!found) continue;
    co_await Error::failed_precondition(
        "it would drop {} with its data; if the database already has this schema, pass the file's version to "
        "--migration-baseline or Database::baseline, and otherwise drop that yourself",
        name.table.value_or(name.database.value_or("")));
  }
}

class MigrationRun {
 public:
  /// `database` is quoted.
  MigrationRun(Transaction& session, const std::string& database, std::int64_t key,
               std::span<const ScriptStatement> statements)
      : session_(session),
        table_(fmt::format("{}.{}", database, kProgressTable)),
        key_(key),
        statements_(statements),
        record_(session, database, key, statements) {}

  Task<> run(bool is_first_file) {
    if (const auto row = co_await session_.one(fmt::format("select * from {} where version = ?", table_), key_)) {
      progress_ = co_await row->as<Progress>();
      next_statement_ = co_await row->get<std::string>("next_statement");
    }
    co_await check_progress(statements_, progress_);
    if (is_first_file && progress_.statements == 0 && next_statement_ == "pending")
      co_await check_nothing_is_replaced(session_, statements_);
    co_await record_.restore(progress_.statements);
    co_await check_lost_temporaries(session_, statements_,
                                    std::min<std::size_t>(progress_.statements, statements_.size()));
    while (progress_.statements < statements_.size()) {
      Progress after = progress_;
      const std::span<const ScriptStatement> block = take_block(statements_, after);
      const Result<> done = co_await run_block(block, after).result();
      if (!done) co_await stopped_at(block[0], done.error());
      progress_ = after;
      next_statement_ = "pending";
    }
  }

  Task<> forget() {
    co_await record_.forget();
    co_await session_.script(fmt::format("delete from {} where version = {}; commit", table_, key_));
  }

 private:
  Task<> save(Progress progress, std::string_view next_statement) {
    return session_.script(fmt::format("replace into {} values ({}, {}, {}, '{}'); commit", table_, key_,
                                       progress.statements, progress.checksum, next_statement));
  }

  Task<> run_block(std::span<const ScriptStatement> block, Progress after) {
    if (next_statement_ == "applied") co_return co_await save(after, "pending");
    if (block[0].needs_no_transaction) {
      co_await run_alone(block[0].sql);
    } else {
      // Some settings are refused in a transaction.
      if (block.size() > 1 || !block[0].is_setting) co_await session_.script("start transaction");
      for (const ScriptStatement& statement : block) co_await session_.script(statement.sql);
    }
    co_await record_.save(progress_.statements, block.size());
    co_await save(after, "pending");
  }

  // Repeating CREATE or DROP does no harm, but ALTER could add a second index, and RENAME could swap tables back.
  Task<> run_alone(std::string sql) {
    const bool is_in_doubt = next_statement_ == "unknown";
    const std::string operation = scan_statement(sql).operation;
    if (is_in_doubt && operation != "CREATE" && operation != "DROP") co_await doubt();
    co_await save(progress_, "unknown");
    const auto done = co_await session_.execute(sql).result();
    if (done || (is_in_doubt && says_object_exists(done.error()))) co_return;
    if (is_in_doubt) co_await doubt().caused_by(done.error());
    if (operation == "CALL") co_await doubt().caused_by(done.error());  // it may have committed a part of its work
    if (!done.error().detail("mysql").empty()) co_await save(progress_, "pending");
    co_await done.error();
  }

  Error doubt() const {
    return Error::failed_precondition(
        "this statement was interrupted, and may have taken effect; check that, then run: update {} set next_statement "
        "= 'applied' where version = {}, or with 'pending' to repeat it",
        table_, key_);
  }

  Transaction& session_;
  const std::string table_;
  const std::int64_t key_;
  const std::span<const ScriptStatement> statements_;
  SessionRecord record_;
  Progress progress_;
  std::string next_statement_ = "pending";
};

}  // namespace

Task<bool> apply_migration(Transaction& session, const MigrationStep* step,
                           std::span<const ScriptStatement> statements) {
  // The lock ends with the session, which is only after the server has ended the statement of a killed instance.
  co_await session.lock(kProgressTable);
  const bool applied = co_await is_applied(session, step);
  if (applied) co_return false;
  co_await create_own_table(session, kProgressTable,
                            "version bigint primary key, statements bigint not null, checksum bigint not null, "
                            "next_statement enum('pending', 'unknown', 'applied') not null");
  // The migration may change the database and sql_mode.
  const auto database =
      co_await session.exactly_one<std::string>("select concat('`', replace(database(), '`', '``'), '`')");
  MigrationRun migration(session, database, step->version.key(), statements);
  co_await migration.run(step->is_first_file);
  co_await session.script("start transaction");
  co_await record_step(session, step, database + ".skerry_migrations");
  co_await migration.forget();
  co_return true;
}

}  // namespace skerry::sql::internal::mysql
