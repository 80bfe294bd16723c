// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/migrator.h"

#include <algorithm>

#include "skerry/async/blocking.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/linked_mysql.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/migration/folder.h"
#include "skerry/sql/migration/stepwise.h"
#include "skerry/sql/postgres/migration_script.h"
#include "skerry/sql/sqlite/migration_script.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

// Otherwise the statement of a killed instance keeps its locks until it ends, only to be rolled back. Servers before
// version 14 lack the setting, and those on some systems refuse it.
constexpr const char* kWatchClient =
    "select set_config(name, '1s', true) from pg_settings "
    "where name = 'client_connection_check_interval' and setting = '0' and version() like '%linux%'";

// Flyway and golang-migrate need no annotation for such a file.
bool implies_no_transaction(std::span<const ScriptStatement> statements) {
  return std::ranges::any_of(statements, &ScriptStatement::needs_no_transaction) &&
         std::ranges::all_of(statements,
                             [](const ScriptStatement& one) { return one.needs_no_transaction || one.is_setting; });
}

// On SQLite, everything but VACUUM can run in a transaction, and VACUUM changes no data.
bool runs_after_commit(const ScriptStatement& statement, Engine engine) {
  return engine == Engine::kSqlite && statement.needs_no_transaction &&
         starts_with_keyword(statement.sql, engine, "VACUUM");
}

// MySQL and MariaDB run the text of some comments.
bool is_unwritten(const MigrationStep& step, Engine engine) {
  return step.is_file && tokenize(step.script, engine).empty() && !step.script.contains("/*!") &&
         !step.script.contains("/*M!");
}

bool has_step(std::span<const MigrationStep> steps, std::int64_t key) {
  return std::ranges::any_of(steps, [key](const MigrationStep& step) { return step.version.key() == key; });
}

Result<> check_not_renumbered(const MigrationStep& pending, std::span<const MigrationStep> steps,
                              const Ledger& ledger) {
  const std::int64_t checksum = pending.checksum();
  for (const auto& [key, entry] : ledger) {
    if (entry.checksum != checksum || has_step(steps, key)) continue;
    return fail(Error::failed_precondition(
        "{} has already been applied as {}; restore that name, or add a comment to the file to run it again",
        pending.name, entry.name));
  }
  return {};
}

// A file that replaces all the applied ones would repeat their work on the existing data.
Result<> check_not_squashed(std::span<const MigrationStep> steps, const Ledger& ledger, bool strict) {
  const std::span<const MigrationStep> files(std::ranges::find_if(steps, &MigrationStep::is_file), steps.end());
  const auto is_recorded = [&ledger](const MigrationStep& step) { return ledger.contains(step.version.key()); };
  if (files.empty() || std::ranges::any_of(files, is_recorded)) return {};
  for (const auto& [key, entry] : ledger) {
    if (!entry.name.ends_with(".sql") || has_step(steps, key)) continue;
    return report_hazard(
        strict,
        fmt::format(
            "the migrations have none of the applied files, such as {}; restore them, or if {} replaces them, pass its "
            "version to --migration-baseline or Database::baseline",
            entry.name, files.front().name));
  }
  return {};
}

Task<> run_file_statements(Transaction& tx, std::span<const ScriptStatement> statements) {
  for (const ScriptStatement& statement : statements) {
    if (runs_after_commit(statement, tx.engine())) continue;
    Result<> done = co_await tx.script(statement.sql).result();
    if (done) continue;
    const std::string_view sqlstate = done.error().detail("sqlstate");
    const bool needs_commit = sqlstate == "25001" || sqlstate == "2D000" || sqlstate == "55P04";
    co_await std::move(done).error().annotate(fmt::format(
        "line {}{}", statement.line, needs_commit ? " needs `-- no-transaction` at the top of the file" : ""));
  }
}

}  // namespace

Task<> Migrator::load() {
  if (set_.folder_) set_.files_ = co_await blocking([this] { return read_migration_folder(*set_.folder_); });
  steps_ = co_await migration_steps(database_.engine(), set_.listed_, set_.files_);
  if (reset_advice().empty()) co_return;
  // Once a new file is recorded, its SQL could no longer be written.
  while (!steps_.empty() && is_unwritten(steps_.back(), database_.engine())) {
    const Ledger ledger = co_await read_ledger(database_);
    if (ledger.contains(steps_.back().version.key())) break;
    log::info("a migration waits for its first statement", {{"file", steps_.back().name}});
    steps_.pop_back();
  }
}

Task<> Migrator::locked(TransactionBody body) {
  return database_.transaction({.lock = kSchemaLock, .statement_timeout = set_.timeout_}, std::move(body));
}

Result<> Migrator::check_history(const Ledger& ledger) const {
  const MigrationStep* pending = nullptr;
  const MigrationStep* later = nullptr;
  for (const MigrationStep& step : steps_) {
    const auto entry = ledger.find(step.version.key());
    if (entry == ledger.end()) {
      if (pending == nullptr) pending = &step;
      continue;
    }
    if (Result<> same = check_unchanged(step, entry->second); !same) return same;
    if (pending != nullptr && later == nullptr) later = &step;
  }
  if (later == nullptr) return {};
  // A new database would run the steps in another order, and may end up with other data.
  return report_hazard(
      strict_, fmt::format("{} is new, but {} has already been applied; give a new migration the highest version",
                           pending->title(), later->title()));
}

Task<std::vector<Migrator::Pending>> Migrator::plan(Transaction& tx) {
  co_await prepare_ledger(tx, steps_);
  const Ledger ledger = co_await read_ledger(tx);
  if (ledger.empty() && !steps_.empty()) co_await check_fresh_start(tx, steps_, strict_);
  co_await check_not_squashed(steps_, ledger, strict_);
  co_await check_history(ledger);
  const std::vector<std::int64_t> partial = co_await partial_migrations(tx);
  std::vector<Pending> all;
  for (const MigrationStep& step : steps_) {
    if (ledger.contains(step.version.key())) continue;
    const bool on_mysql = tx.engine() == Engine::kMysql;
    auto statements = on_mysql ? skerry_mysql_engine()->split_script(step.script)
                               : split_script(step.is_file ? step.script : "", tx.engine());
    if (!statements) co_return std::move(statements).error().annotate(step.name);
    if (step.is_file && !statements->empty()) co_await check_not_renumbered(step, steps_, ledger);
    const bool is_stepwise =
        tx.engine() == Engine::kPostgres && (step.forbids_transaction || implies_no_transaction(*statements) ||
                                             std::ranges::count(partial, step.version.key()) > 0);
    if (step.is_file && tx.engine() == Engine::kPostgres) {
      const auto search_path = co_await tx.exactly_one<std::string>("select current_setting('search_path')");
      scope_settings(*statements, !is_stepwise, search_path);
    }
    for (const std::int64_t key : partial) {
      if (!ledger.contains(key) && !has_step(steps_, key)) co_await check_not_begun_as(tx, key, &step, *statements);
    }
    all.push_back({&step, *std::move(statements), is_stepwise || on_mysql});
  }
  co_return all;
}

Task<> Migrator::apply(Transaction& tx, const Pending* pending) const {
  const MigrationStep* step = pending->step;
  // The script may change to a role that cannot write to the ledger.
  if (step->is_file) co_await record_step(tx, step);
  Task<> run = step->is_file ? run_file_statements(tx, pending->statements) : tx.script(step->script);
  if (tx.engine() == Engine::kSqlite) {
    if (step->is_file) run = restoring_connection(tx, step->script, std::move(run));
    co_await run_sqlite_migration(tx, step->script, std::move(run), strict_);
    // A migration must do the same whether or not it shares its transaction with the one before.
    co_await tx.execute("pragma foreign_keys = on");
  } else {
    if (step->is_file) co_await tx.execute(kWatchClient);
    co_await postgres::run_migration(tx, std::move(run));
    // After any RESET, the pool closes the connection, which ends the file's settings and temporary tables.
    if (step->is_file) co_await tx.execute("reset application_name");
  }
  if (!step->is_file) co_await record_step(tx, step);
}

Task<bool> Migrator::apply_in_transaction(const Pending* file) {
  bool was_applied = false;
  Result<> done = co_await locked([&](Transaction& tx) -> Task<> {
                    was_applied = co_await is_applied(tx, file->step);
                    if (!was_applied) co_await apply(tx, file);
                  }).result();
  if (!done) {
    const char* outcome = done.error().code() == Code::kUnknown
                              ? "applied in full or not at all; it is safe to migrate again"
                              : "rolled back, and earlier migrations stay applied; remove the cause and migrate again";
    co_await std::move(done).error().annotate(outcome);
  }
  if (was_applied) co_return false;
  for (const ScriptStatement& statement : file->statements) {
    if (!runs_after_commit(statement, database_.engine())) continue;
    auto compacted = co_await database_.execute(statement.sql).result();
    if (!compacted)
      co_await std::move(compacted).error().annotate("applied, except for its VACUUM, which will not run again");
  }
  co_return true;
}

Task<bool> Migrator::apply_without_transaction(Backend& backend, const Pending* file) const {
  bool ran = false;
  co_await backend.without_transaction(set_.timeout_, [&](Transaction& session) -> Task<> {
    Task<bool> applying = session.engine() == Engine::kMysql
                              ? skerry_mysql_engine()->apply_stepwise(session, file->step, file->statements)
                              : apply_stepwise(session, file->step, file->statements, set_.timeout_);
    ran = co_await std::move(applying);
  });
  co_return ran;
}

Task<> Migrator::migrate(Backend& backend) {
  co_await load();
  if (!set_.files_.empty()) {
    // An old instance must be able to restart while a new one holds the lock for a long migration.
    const Ledger ledger = co_await read_ledger(database_);
    const auto is_recorded = [&ledger](const MigrationStep& step) { return ledger.contains(step.version.key()); };
    if (std::ranges::all_of(steps_, is_recorded)) co_return co_await check_history(ledger);
  }
  std::vector<Pending> all;
  co_await locked([&](Transaction& tx) -> Task<> {
    all = co_await plan(tx);
    for (const Pending& listed : all) {
      if (listed.step->is_file || listed.is_stepwise) break;
      Result<> done = co_await apply(tx, &listed).result();
      if (!done) co_await std::move(done).error().annotate(listed.step->title());
    }
  });
  for (const Pending& file : all) {
    if (!file.step->is_file && !file.is_stepwise) continue;
    Task<bool> applying = file.is_stepwise ? apply_without_transaction(backend, &file) : apply_in_transaction(&file);
    Result<bool> ran = co_await applying.result();
    if (!ran) co_await Error(ran.error()).annotate(file.step->title());
    if (*ran) log::info("applied a migration", {{"file", file.step->name}});
  }
}

Task<std::vector<MigrationStatus>> Migrator::status() {
  co_await load();
  Ledger ledger = co_await read_ledger(database_);
  const std::vector<std::int64_t> partial = co_await partial_migrations(database_);
  std::vector<MigrationStatus> all;
  for (const MigrationStep& step : steps_) {
    MigrationStatus status{step.version.text(), step.name};
    if (const auto entry = ledger.extract(step.version.key())) {
      status.state = step.matches(entry.mapped().checksum) ? MigrationState::kApplied : MigrationState::kChanged;
      status.applied_at = entry.mapped().applied_at;
    } else if (std::ranges::count(partial, step.version.key()) > 0) {
      status.state = MigrationState::kPartial;
    }
    all.push_back(std::move(status));
  }
  for (const auto& [key, entry] : ledger) {
    const auto dotted = key < 0 ? MigrationVersion::parse(entry.name) : std::nullopt;
    all.push_back(
        {dotted ? dotted->text() : std::to_string(key), entry.name, MigrationState::kUnknown, entry.applied_at});
  }
  std::ranges::sort(all, {}, [](const MigrationStatus& status) { return MigrationVersion::parse(status.version); });
  co_return all;
}

Task<> Migrator::baseline(std::string version) {
  co_await load();
  const auto last = MigrationVersion::parse(version);
  if (!last || std::ranges::count(steps_, *last, &MigrationStep::version) == 0) {
    co_await Error::invalid_argument(
        "no migration has the version '{}'; name the last one whose changes the database has", version);
  }
  co_await locked([&](Transaction& tx) -> Task<> {
    const char* tables = tx.engine() == Engine::kSqlite
                             ? "select name from sqlite_schema where type = 'table'"
                             : "select tablename as name from pg_tables where schemaname = any(current_schemas(false))";
    if (tx.engine() == Engine::kMysql)
      tables = "select table_name as name from information_schema.tables where table_schema = database()";
    const auto any = co_await tx.one(
        fmt::format("select 1 from ({}) as t where substr(name, 1, 7) not in ('skerry_', 'sqlite_') limit 1", tables));
    if (!any)
      co_await Error::failed_precondition(
          "a baseline needs existing tables, and there are none; check the database and its schema, or migrate "
          "instead");
    co_await prepare_ledger(tx, steps_);
    for (const MigrationStep& step : steps_) {
      if (step.version > *last) break;
      const bool applied = co_await is_applied(tx, &step);
      if (!applied) co_await record_step(tx, &step);
    }
  });
}

}  // namespace skerry::sql::internal
