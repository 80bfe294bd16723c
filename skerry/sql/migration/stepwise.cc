// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/stepwise.h"

#include <algorithm>
#include <numeric>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/migration/ledger.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

constexpr std::chrono::milliseconds kMigrationLockPause{100};

std::uint32_t extended_checksum(std::uint32_t before, const ScriptStatement& next) {
  return crc32c(fmt::format("{};{}", before, next.sql));
}

std::uint32_t statements_checksum(std::span<const ScriptStatement> statements) {
  return std::accumulate(statements.begin(), statements.end(), std::uint32_t{0}, extended_checksum);
}

// It polls: CREATE INDEX CONCURRENTLY waits for all older statements, and would deadlock with one that waits for the
// lock. The lock ends with the session, which is only after the server has ended the statement of a killed instance.
Task<> lock_session(Transaction& session, std::string name, std::chrono::milliseconds timeout) {
  const auto end = steady_now() + timeout;
  for (bool first = true;; first = false) {
    const bool locked = co_await session.exactly_one<bool>("select pg_try_advisory_lock(hashtextextended(?, 0))", name);
    if (locked) co_return;
    if (steady_now() >= end)
      co_await Error::deadline_exceeded(
          "another instance is still migrating; try again or raise MigrationSet::timeout");
    if (first) log::info("waiting for the migration of another instance");
    co_await sleep(kMigrationLockPause);
  }
}

// A failed build leaves an invalid index, which slows writes down and which IF NOT EXISTS takes for a success.
Task<> drop_invalid_index(Transaction& session, const ScriptStatement* statement) {
  if (statement->index.empty()) co_return;
  const auto index = co_await session.one<std::string>(
      "select indexrelid::regclass::text from pg_index join pg_class c on c.oid = indexrelid "
      "where not indisvalid and indrelid = to_regclass(?) and relname = (parse_ident(?))[1]::name",
      statement->table, statement->index);
  if (index) co_await session.script("drop index concurrently " + *index);
}

// The statements of one text commit together. So whatever allows a transaction runs exactly once.
Task<> run_and_count(Transaction& session, std::span<const ScriptStatement> block, std::string count) {
  if (block.size() > 1 || !block[0].needs_no_transaction) {
    std::string sql;
    for (const ScriptStatement& statement : block) sql.append(statement.sql) += ";\n";
    const Result<> together = co_await session.script(sql + count).result();
    if (together) co_return;
    // "Cannot run inside a transaction block", or a procedure that commits.
    const std::string_view sqlstate = together.error().detail("sqlstate");
    if (block.size() > 1 || (sqlstate != "25001" && sqlstate != "2D000")) co_await together.error();
  }
  co_await drop_invalid_index(session, block.data());
  Result<> alone = co_await session.script(block[0].sql).result();
  // If this fails too, the next attempt drops the index.
  if (!alone) (void)co_await drop_invalid_index(session, block.data()).result();
  if (!alone && (starts_with_keyword(block[0].sql, Engine::kPostgres, "DO") ||
                 starts_with_keyword(block[0].sql, Engine::kPostgres, "CALL")))
    co_await Error(alone.error()).annotate("what this statement has committed stays too, and it will start over");
  co_await std::move(alone);
  co_await session.script(count);
}

// Returns the first pending statement that needs the temporary table of statements[0], of which `done` have run.
const ScriptStatement* pending_use(std::span<const ScriptStatement> statements, std::size_t done, Engine engine) {
  const std::string name = Token{statements[0].temporary}.name();
  const auto is_table = [&name](const Token& token) { return equals_ignoring_case(token.name(), name); };
  for (std::size_t i = 1; i < statements.size(); ++i) {
    if (statements[i].temporary == statements[0].temporary) break;
    const std::vector<Token> tokens = tokenize(statements[i].sql, engine);
    if (std::ranges::none_of(tokens, is_table)) continue;
    if (i >= done) return &statements[i];
    if (tokens[0].is({"DROP"})) break;
  }
  return nullptr;
}

Task<bool> has_permanent_table(Transaction& session, const std::string& written) {
  if (session.engine() == Engine::kMysql) return has_own_table(session, Token{written}.name());
  return session.exactly_one<bool>("select to_regclass(?) is not null", written);
}

}  // namespace

Task<> check_lost_temporaries(Transaction& session, std::span<const ScriptStatement> statements, std::size_t done) {
  for (std::size_t i = 0; i < done; ++i) {
    const std::string& name = statements[i].temporary;
    const ScriptStatement* use =
        name.empty() ? nullptr : pending_use(statements.subspan(i), done - i, session.engine());
    if (use == nullptr) continue;
    const bool has_namesake = co_await has_permanent_table(session, name);
    if (!has_namesake) continue;
    co_await Error::failed_precondition(
        "the temporary table {} ended with the last attempt, so line {} would use the permanent one; create it again "
        "just above line {}",
        name, use->line, statements[done].line);
  }
}

Result<> check_progress(std::span<const ScriptStatement> statements, Progress progress) {
  const auto done = statements.first(std::min<std::size_t>(progress.statements, statements.size()));
  if (statements_checksum(done) == progress.checksum) return {};
  return fail(Error::failed_precondition(
      "its statements up to number {} were changed after they had been applied; restore them, or finish it by hand "
      "and pass its version to --migration-baseline{}",
      progress.statements, reset_advice()));
}

std::span<const ScriptStatement> take_block(std::span<const ScriptStatement> statements, Progress& progress) {
  const std::size_t first = progress.statements;
  do {
    progress.checksum = extended_checksum(progress.checksum, statements[progress.statements++]);
  } while (progress.statements < statements.size() && statements[progress.statements].continues_block);
  return statements.subspan(first, progress.statements - first);
}

Error stopped_at(const ScriptStatement& statement, Error cause) {
  return std::move(cause).annotate(
      fmt::format("stopped at line {}, and the statements above it stay applied; remove the cause and migrate again "
                  "to continue there",
                  statement.line));
}

Task<std::vector<std::int64_t>> partial_migrations(Executor& db) {
  const bool exists = co_await has_own_table(db, kProgressTable);
  if (!exists) co_return std::vector<std::int64_t>();
  co_return co_await db.query<std::int64_t>(fmt::format("select version from {}", kProgressTable));
}

Task<> check_not_begun_as(Executor& db, std::int64_t key, const MigrationStep* step,
                          std::span<const ScriptStatement> statements) {
  const auto progress =
      co_await db.one<Progress>(fmt::format("select * from {} where version = ?", kProgressTable), key);
  if (!progress || progress->statements > statements.size()) co_return;
  const auto done = statements.first(progress->statements);
  if (statements_checksum(done) != progress->checksum || std::ranges::all_of(done, &ScriptStatement::is_setting))
    co_return;
  co_await Error::failed_precondition(
      "{} has been applied under another version, up to the statement in line {}; restore its old name, or remove "
      "those statements",
      step->name, done.back().line);
}

Task<bool> apply_stepwise(Transaction& session, const MigrationStep* step, std::span<const ScriptStatement> statements,
                          std::chrono::milliseconds lock_timeout) {
  // The migration may change the search path.
  const auto schema = co_await session.exactly_one<std::string>(
      "select relnamespace::regnamespace::text from pg_class where oid = to_regclass('skerry_migrations')");
  const std::string table = fmt::format("{}.{}", schema, kProgressTable);
  co_await lock_session(session, table, lock_timeout);
  const bool applied = co_await is_applied(session, step);
  if (applied) co_return false;
  co_await session.script(
      fmt::format("create table if not exists {} (version bigint primary key, statements bigint not null, checksum "
                  "bigint not null)",
                  table));
  const std::int64_t key = step->version.key();
  const auto stored = co_await session.one<Progress>(fmt::format("select * from {} where version = ?", table), key);
  Progress progress = stored.value_or(Progress());
  co_await check_progress(statements, progress);
  const auto applied_part = statements.first(std::min<std::size_t>(progress.statements, statements.size()));
  for (const ScriptStatement& statement : applied_part) {
    if (statement.is_setting) co_await session.script(statement.sql);
  }
  co_await check_lost_temporaries(session, statements, applied_part.size());
  while (progress.statements < statements.size()) {
    const std::span<const ScriptStatement> block = take_block(statements, progress);
    // The file may have changed to a role that cannot write to Skerry's tables.
    const std::string count = fmt::format(
        "set local role to default; "
        "insert into {0} values ({1}, {2}, {3}) on conflict (version) do update set statements = {2}, checksum = {3}",
        table, key, progress.statements, progress.checksum);
    Result<> done = co_await run_and_count(session, block, count).result();
    if (!done) co_await stopped_at(block[0], std::move(done).error());
  }
  co_await session.script("reset role");
  co_await record_step(session, step, schema + ".skerry_migrations");
  co_await session.execute(fmt::format("delete from {} where version = ?", table), key);
  co_return true;
}

}  // namespace skerry::sql::internal
