// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/database_move.h"

#include <algorithm>
#include <set>

#include "platform/data_move/database/empty_schema.h"
#include "platform/data_move/database/target_schema.h"
#include "skerry/async/sleep.h"

namespace skerry::platform::data_move {
namespace {

// The check of a foreign key reads two whole tables.
constexpr std::chrono::hours kCopyStatementTimeout{6};
// The server waits while the source is read.
constexpr std::chrono::minutes kCopyIdleTimeout{10};

// The lock makes a repeated run wait until the server has ended the transaction of a killed one.
sql::TransactionOptions move_transaction() {
  return {.lock = kUnfinishedMarker, .attempts = 1, .statement_timeout = kCopyStatementTimeout};
}

bool is_unfit_text(const sql::Value& value) {
  const auto* text = std::get_if<std::string>(&value);
  return text != nullptr && !is_postgres_text(*text);
}

}  // namespace

Result<> DatabaseMove::open_source() {
  Result<SqliteFile> file = SqliteFile::open(database_.file);
  if (!file) return fail(std::move(file));
  source_ = *std::move(file);
  Result<std::vector<std::string>> tables = source_->tables();
  if (!tables) return fail(std::move(tables));
  tables_ = *std::move(tables);
  for (const ServiceEntry* service : database_.entries) {
    if (service->env.contains("SKERRY_DATABASE")) {
      report_.note(fmt::format("after the move, take SKERRY_DATABASE out of the env of {}", service->name));
    }
    if (!options_.skipped_tables.contains(service->name)) continue;
    for (const std::string& table : options_.skipped_tables.at(service->name)) {
      if (std::erase(tables_, table) == 0)
        return fail(Error::invalid_argument("--skip-table: there is no table {}", table));
    }
  }
  if (std::ranges::count(tables_, "skerry_migrations") == 0) return {};
  Result<std::vector<MigrationCommand>> commands = plan_migrations(settings_, database_, options_.targets.database);
  if (!commands) return fail(std::move(commands));
  commands_ = *std::move(commands);
  return {};
}

// SQLite's current_timestamp is in UTC, and does not say so.
Task<std::unique_ptr<sql::Database>> DatabaseMove::connect(std::string schema) const {
  const sql::DatabaseOptions options{.url = options_.targets.database,
                                     .schema = std::move(schema),
                                     .postgres = {.acquire_timeout = options_.timeout,
                                                  .connect_timeout = options_.timeout,
                                                  .idle_transaction_timeout = kCopyIdleTimeout,
                                                  .time_zone = "UTC"}};
  Result<std::unique_ptr<sql::Database>> opened = co_await sql::Database::open(options).result();
  if (!opened) co_return std::move(opened).error().annotate("cannot use the target; check --database");
  co_return *std::move(opened);
}

Error DatabaseMove::occupied(std::string_view how) const {
  return Error::failed_precondition(
      "the target already holds data in the schema {}: {}. If a system uses this database, choose another; otherwise "
      "pass --replace, which deletes the rows",
      database_.schema, how);
}

Result<std::vector<TableCopy>> DatabaseMove::plan_copies(const TargetTables& target, sql::Transaction& tx) const {
  std::vector<TableCopy> copies;
  for (const std::string& table : tables_) {
    if (!has_rows_to_move(table)) continue;
    Result<std::vector<SourceColumn>> columns = source_->columns(table);
    if (!columns) return fail(std::move(columns).error().annotate(table));
    Result<TablePlan> plan = plan_table(table, *columns, target);
    if (!plan) return fail(std::move(plan));
    copies.emplace_back(*source_, *std::move(plan), renumbered_, tx);
  }
  return copies;
}

Task<> DatabaseMove::compare(sql::Transaction& tx) {
  const TargetTables target = co_await read_tables(tx);
  std::vector<TableCopy> copies = co_await plan_copies(target, tx);
  for (TableCopy& table : copies) {
    co_await table.read_source(false);
    co_await table.compare();
    if (table.plan().source != "skerry_fills") rows_ += table.rows();
  }
}

Task<> DatabaseMove::check_target(sql::Transaction& tx) {
  co_await tx.script(fmt::format("set local lock_timeout = {}", options_.timeout.count()));
  const std::optional<std::string> table = co_await find_occupied_table(tx);
  if (!table) co_return;
  if (options_.replaces_rows) {
    report_.note(fmt::format("--replace deletes the rows that the schema {} holds", database_.schema));
    co_return;
  }
  Result<> equal = co_await compare(tx).result();
  if (!equal && equal.error().code() == Code::kFailedPrecondition)
    co_await occupied("the table " + *table + " has rows, and they are no copy of the source");
  co_await std::move(equal);
  is_moved_ = true;
}

// A connection with a schema would create it.
Task<> DatabaseMove::check() {
  co_await open_source();
  const std::unique_ptr<sql::Database> server = co_await connect("");
  if (options_.targets.database.contains("search_path")) {
    const auto schema =
        co_await server->exactly_one<std::optional<std::string>>("select cast(current_schema() as text)");
    if (!schema)
      co_await Error::failed_precondition("the search_path of the URL names no schema that exists; create it");
    database_.schema = *schema;
  }
  const bool is_in_use = co_await has_tables(*server, database_.schema);
  if (!is_in_use) co_return;
  const std::unique_ptr<sql::Database> target = co_await connect(database_.schema);
  co_await target->transaction(move_transaction(), [this](sql::Transaction& tx) { return check_target(tx); });
}

// The types of the columns are unknown until the migrations have run.
Task<> DatabaseMove::describe() {
  std::int64_t count = 0;
  for (const std::string& table : tables_) {
    if (!has_rows_to_move(table) || table == "skerry_fills") continue;
    SqliteFile::Cursor cursor = co_await source_->read("select * from " + sql_name(table));
    std::int64_t unfit = 0;
    for (Rows rows = co_await cursor.next(); !rows.empty();) {
      count += std::ssize(rows);
      for (const std::vector<sql::Value>& row : rows) unfit += std::ranges::count_if(row, is_unfit_text);
      co_await yield();
      rows = co_await cursor.next();
    }
    if (unfit == 0) continue;
    report_.note(fmt::format("{}: {} has {} with a NUL byte or invalid UTF-8, which only a bytea column can hold",
                             title(), table, counted(unfit, "text")));
  }
  report_.line(fmt::format("{}: {} {} {} the schema {}", title(), is_moved_ ? "already has" : "would move",
                           counted(count, "row"), is_moved_ ? "in" : "to", database_.schema));
}

// The source has what the migrations have seeded, as the service has changed it since.
Task<> DatabaseMove::empty_tables(sql::Transaction& tx, TargetTables target, std::vector<TableCopy>& copies) const {
  for (const TableCopy& table : copies) {
    const TablePlan& plan = table.plan();
    const std::string name = sql_name(plan.target);
    co_await tx.script(plan.condition == "true" ? "truncate " + name
                                                : "delete from " + name + " where " + plan.condition);
    target.erase(plan.target);
    if (!plan.unnumbered_key.empty()) {
      report_.note(fmt::format(
          "{0}: SQLite numbers {1}.{2} by itself, but on PostgreSQL an insert without it fails. If the service leaves "
          "it "
          "out, run `alter table {3}.{4} alter {5} add generated by default as identity` there, and repeat the move "
          "with --replace",
          title(), plan.target, plan.unnumbered_key, sql_name(database_.schema), name, sql_name(plan.unnumbered_key)));
    }
    for (const TargetColumn& column : plan.written) {
      if (column.base != "real") continue;
      report_.note(fmt::format("{}: {}.{} is a real, which keeps only six digits on PostgreSQL", title(), plan.target,
                               column.name));
    }
  }
  for (const auto& entry : target) {
    if (is_library_table(entry.first)) continue;
    report_.note(fmt::format("{}: nothing is copied into the table {}, which stays as it is", title(), entry.first));
  }
}

// SQLite's autoincrement never repeats a key, even that of a deleted row.
Result<std::map<std::string, std::int64_t>> DatabaseMove::last_keys(const std::vector<TableCopy>& copies) const {
  std::map<std::string, std::int64_t> keys;
  Result<Rows> rows = source_->read_all("select 1 from sqlite_schema where name = 'sqlite_sequence'");
  if (rows && !rows->empty()) rows = source_->read_all("select name, cast(seq as integer) from sqlite_sequence");
  if (!rows) return fail(std::move(rows));
  for (const std::vector<sql::Value>& row : *rows) {
    const auto* key = std::get_if<std::int64_t>(&row.at(1));
    for (const TableCopy& table : copies) {
      if (key != nullptr && row[0] == sql::Value(table.plan().source)) keys[table.plan().target] = *key;
    }
  }
  return keys;
}

Task<> DatabaseMove::fill(sql::Transaction& tx) {
  co_await tx.script(fmt::format("set local lock_timeout = {}", options_.timeout.count()));
  const std::optional<std::string> written = co_await find_occupied_table(tx);
  if (written && !options_.replaces_rows) co_await occupied("the table " + *written + " has rows");
  const TargetTables target = co_await read_tables(tx);
  std::vector<TableCopy> copies = co_await plan_copies(target, tx);
  const std::vector<std::string> rules = co_await suspend_rules(tx);
  co_await empty_tables(tx, target, copies);
  for (TableCopy& table : copies) co_await table.read_source(true);
  for (const std::string& rule : rules) {
    const Result<> restored = co_await tx.script(rule).result();
    if (restored) continue;
    if (restored.error().code() != Code::kFailedPrecondition) co_await restored.error();
    co_await Error::failed_precondition("{}. Correct the rows in SQLite, or the foreign key in a migration",
                                        restored.error().message());
  }
  std::map<std::string, std::int64_t> keys = co_await last_keys(copies);
  co_await advance_sequences(tx, std::move(keys));
  co_await tx.script(fmt::format("drop table {}", kUnfinishedMarker));
  co_await refresh_derived_data(tx);
  for (TableCopy& table : copies) {
    Result<> equal = co_await table.compare().result();
    if (!equal) co_await std::move(equal).error().annotate("the copy is undone, because the comparison has failed");
    if (table.plan().source != "skerry_fills") rows_ += table.rows();
  }
}

Task<> DatabaseMove::create_tables() {
  if (is_moved_) co_return;
  const std::unique_ptr<sql::Database> target = co_await connect(database_.schema);
  co_await target->execute(fmt::format("create table if not exists {} ()", kUnfinishedMarker));
  if (!commands_.empty()) co_await apply_migrations(commands_, &*source_, *target);
  co_await create_library_tables(tables_, *target);
  co_await target->transaction(move_transaction(), [this](sql::Transaction& tx) -> Task<> {
    const TargetTables tables = co_await read_tables(tx);
    (void)co_await plan_copies(tables, tx);
  });
}

Task<> DatabaseMove::copy() {
  if (!is_moved_) {
    const std::unique_ptr<sql::Database> target = co_await connect(database_.schema);
    co_await target->transaction(move_transaction(), [this](sql::Transaction& tx) { return fill(tx); });
  }
  report_.line(fmt::format("{}: {} {} the schema {}, and compared", title(), counted(rows_, "row"),
                           is_moved_ ? "already in" : "moved to", database_.schema));
}

}  // namespace skerry::platform::data_move
