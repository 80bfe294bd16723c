// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/ledger.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/internal/reset_variable.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

// The server's default search path can gain a first schema, such as one that is named after the user. A new table there
// would hide the record of what has run, so the user's table further down that path counts too.
constexpr const char* kFindOwnTable =
    "select 1 from pg_class c join pg_namespace n on n.oid = c.relnamespace "
    "where c.relname = ? and (n.nspname = current_schema() or (pg_table_is_visible(c.oid) "
    "and pg_get_userbyid(c.relowner) = current_user "
    "and (select source from pg_settings where name = 'search_path') not in ('client', 'session'))) limit 1";

// The user's records of migrations that the server's default search path does not reach.
constexpr const char* kFindHiddenRecords =
    "select relnamespace::regnamespace::text from pg_class where relname = 'skerry_migrations' and relkind = 'r' "
    "and not pg_table_is_visible(oid) and pg_get_userbyid(relowner) = current_user "
    "and has_schema_privilege(relnamespace, 'usage') "
    "and (select source from pg_settings where name = 'search_path') not in ('client', 'session')";

constexpr std::array kOtherLedgers{
    "flyway_schema_history",   "goose_db_version",       "_sqlx_migrations",     "schema_migrations",
    "gorp_migrations",         "_prisma_migrations",     "__drizzle_migrations", "__diesel_schema_migrations",
    "refinery_schema_history", "atlas_schema_revisions", "pgmigrations",         "play_evolutions",
    "databasechangelog",       "schema_version",         "alembic_version",      "django_migrations"};

// The tables of `create table [if not exists] public.name (`.
std::vector<std::string> created_public_tables(std::span<const MigrationStep> steps) {
  std::vector<std::string> names;
  for (const MigrationStep& step : steps) {
    const std::vector<Token> tokens = tokenize(step.script, Engine::kPostgres);
    for (std::size_t i = 3; i + 1 < tokens.size(); ++i) {
      if (tokens[i - 3].is({"TABLE", "EXISTS"}) && tokens[i - 2].is({"PUBLIC", "\"PUBLIC\""}) &&
          tokens[i - 1].text == "." && tokens[i].is_name() && tokens[i + 1].text == "(")
        names.push_back(fmt::format("public.{}", tokens[i].text));
    }
  }
  return names;
}

// A new service may share its database with an older program, so this only warns unless the files create its tables.
Task<> check_public_ledger(Transaction& tx, std::span<const MigrationStep> steps) {
  const auto table = co_await tx.one<std::string>(
      "select tablename from pg_tables where schemaname = 'public' and tablename in (?) limit 1",
      std::vector<std::string>(kOtherLedgers.begin(), kOtherLedgers.end()));
  if (!table) co_return;
  const auto existing = co_await tx.one<std::string>(
      "select t from unnest(?::text[]) as t where to_regclass(t) is not null limit 1", created_public_tables(steps));
  if (existing) {
    co_await Error::failed_precondition(
        "another tool has already created {}, and its migrations would run again; set DatabaseOptions::schema to "
        "public, and pass the last version in its table {} to --migration-baseline or Database::baseline",
        *existing, *table);
  }
  log::warning(
      "the migrations start with empty tables, but another tool has migrated the schema public; to use its tables, set "
      "DatabaseOptions::schema to public and record a baseline",
      {{"table", *table}});
}

constexpr const char* kSelectLedger = "select version, name, checksum, applied_at from skerry_migrations";

const char* version_parameter(const Executor& db) { return db.engine() == Engine::kMysql ? "?" : "cast(? as bigint)"; }

}  // namespace

Task<bool> has_own_table(Executor& db, std::string name) {
  const char* find = db.engine() == Engine::kPostgres ? kFindOwnTable : "select 1 from sqlite_schema where name = ?";
  if (db.engine() == Engine::kMysql)
    find = "select 1 from information_schema.tables where table_schema = database() and table_name = ?";
  const auto found = co_await db.one(find, std::move(name));
  co_return found.has_value();
}

Task<> create_own_table(Transaction& tx, std::string name, std::string columns) {
  // PostgreSQL checks the CREATE privilege even if the table exists.
  const bool exists = co_await has_own_table(tx, name);
  if (exists) co_return;
  co_await portable_script(tx, fmt::format("create table if not exists {} ({}) {{strict}}", name, columns));
}

Task<> prepare_ledger(Transaction& tx, std::span<const MigrationStep> steps) {
  co_await create_own_table(
      tx, "skerry_migrations",
      fmt::format("version {} primary key, name text not null, checksum {{int64}} not null, applied_at text not null",
                  tx.engine() == Engine::kMysql ? "bigint" : "integer"));
  const auto is_wide = [](const MigrationStep& step) { return step.version.key() > INT32_MAX; };
  if (tx.engine() != Engine::kPostgres || std::ranges::none_of(steps, is_wide)) co_return;
  const auto narrow = co_await tx.one(
      "select 1 from pg_attribute where attrelid = to_regclass('skerry_migrations') and attname = 'version' and attlen "
      "= 4");
  if (narrow) co_await tx.execute("alter table skerry_migrations alter version type bigint");
}

// One row at a time, since max_rows may be 1, and a stream would keep the transaction from being retried.
Task<Ledger> read_ledger(Executor& db) {
  Ledger ledger;
  const bool exists = co_await has_own_table(db, "skerry_migrations");
  if (!exists) co_return ledger;
  const std::string next =
      fmt::format("{} where version > {} order by version limit 1", kSelectLedger, version_parameter(db));
  for (std::int64_t last = INT64_MIN;;) {
    auto entry = co_await db.one<LedgerEntry>(next, last);
    if (!entry) co_return ledger;
    last = entry->version;
    ledger.emplace(last, *std::move(entry));
  }
}

std::string reset_advice() {
  const char* command = std::getenv(kResetVariable);  // NOLINT(concurrency-mt-unsafe): set before the process starts
  if (command == nullptr || *command == '\0') return {};
  return fmt::format(", or run `{}`, which removes all rows, keeps a copy, and migrates again", command);
}

Result<> check_unchanged(const MigrationStep& step, const LedgerEntry& entry) {
  if (step.matches(entry.checksum)) return {};
  return fail(Error::failed_precondition(
      "migration {} ({}) was changed after it had been applied; restore it and add a new migration{}",
      step.version.text(), entry.name, reset_advice()));
}

Task<bool> is_applied(Transaction& tx, const MigrationStep* step) {
  const auto entry = co_await tx.one<LedgerEntry>(
      fmt::format("{} where version = {}", kSelectLedger, version_parameter(tx)), step->version.key());
  if (entry) co_await check_unchanged(*step, *entry);
  co_return entry.has_value();
}

Task<> record_step(Transaction& tx, const MigrationStep* step, std::string ledger) {
  const char* now = tx.engine() == Engine::kMysql ? "utc_timestamp" : "current_timestamp";
  co_await tx.execute(fmt::format("insert into {} values ({}, ?, ?, {})", ledger, version_parameter(tx), now),
                      step->version.key(), step->name, step->checksum());
}

Task<> check_fresh_start(Transaction& tx, std::span<const MigrationStep> steps, bool strict) {
  const MigrationStep* first = &steps.front();
  for (const char* table : kOtherLedgers) {
    if (!first->is_file) break;
    const bool exists = co_await has_own_table(tx, table);
    if (!exists) continue;
    co_await Error::failed_precondition(
        "another tool has migrated this database, and its migrations would run again; pass the last version in its "
        "table {} to --migration-baseline or Database::baseline",
        table);
  }
  if (tx.engine() != Engine::kPostgres) co_return;
  if (first->is_file) co_await check_public_ledger(tx, steps);
  // If the default search path has lost the service's schema, a fresh start would put empty tables in place of its
  // data.
  const std::vector<std::string> schemas = co_await tx.query<std::string>(kFindHiddenRecords);
  for (const std::string& schema : schemas) {
    const auto applied = co_await tx.one(
        fmt::format("select 1 from {}.skerry_migrations where version = cast(? as bigint) and checksum = ?", schema),
        first->version.key(), first->checksum());
    if (!applied) continue;
    co_return co_await report_hazard(
        strict,
        fmt::format("{} starts with empty tables, but has already been applied in the schema {}, which is not on the "
                    "search path; name the schema that you mean in DatabaseOptions::schema or in the URL's search_path",
                    first->title(), schema));
  }
}

}  // namespace skerry::sql::internal
