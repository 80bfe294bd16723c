// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/staying_database.h"

#include <algorithm>

#include "platform/data_move/database/sqlite_file.h"
#include "platform/data_move/database/target_schema.h"
#include "skerry/sql/database.h"

namespace skerry::platform::data_move {
namespace {

using events::internal::kTablesWithOffsets;
using events::internal::MovedEvents;

// A subscriber overwrites a checkpoint without a gap as soon as it starts.
std::string offsets_query(std::string_view table) {
  return fmt::format("select * from {}{}", table, table == "skerry_checkpoints" ? " where gap_end > 0" : "");
}

Result<> check_row_stays(const MovedEvents& renumbered, std::string_view table, const std::vector<std::string>& columns,
                         const std::vector<sql::Value>& row) {
  std::vector<sql::Value> moved = row;
  if (Result<> read = renumbered.move(table, columns, moved); !read)
    return fail(std::move(read).error().annotate(table));
  if (moved == row) return {};
  return fail(Error::failed_precondition(
      "{} names a record of a compacted topic that gets a new offset. Move the SQLite databases in the same run, or "
      "first let the service finish its retries and dead letters of that topic; see docs/operate/engines.md",
      table));
}

Task<> check_file_stays(SqliteFile file, const MovedEvents* renumbered) {
  for (const std::string_view table : kTablesWithOffsets) {
    const std::vector<SourceColumn> columns = co_await file.columns(std::string(table));
    if (columns.empty()) continue;
    std::vector<std::string> names;
    for (const SourceColumn& column : columns) names.push_back(column.name);
    SqliteFile::Cursor cursor = co_await file.read(offsets_query(table));
    for (Rows rows = co_await cursor.next(); !rows.empty();) {
      for (const std::vector<sql::Value>& row : rows) co_await check_row_stays(*renumbered, table, names, row);
      rows = co_await cursor.next();
    }
  }
}

// Returns false if the service has no tables there.
Task<bool> check_schema_stays(const ServiceDatabase* database, const MovedEvents* renumbered) {
  std::unique_ptr<sql::Database> server = co_await sql::Database::open({.url = database->url});
  if (!database->url.contains("search_path")) {
    const bool is_in_use = co_await has_tables(*server, database->schema);
    if (!is_in_use) co_return false;
    server = co_await sql::Database::open({.url = database->url, .schema = database->schema});
  }
  const TargetTables tables = co_await read_tables(*server);
  for (const std::string_view table : kTablesWithOffsets) {
    if (!tables.contains(std::string(table))) continue;
    co_await server->stream(offsets_query(table), [&](sql::Row row) -> Task<> {
      co_await check_row_stays(*renumbered, table, row.columns(), row.values());
    });
  }
  co_return true;
}

}  // namespace

Task<> check_offsets_stay(const ServiceDatabase* database, const MovedEvents* renumbered, const Report* report) {
  if (sql::engine_of(database->url) == sql::Engine::kMysql) {
    report->note(fmt::format(
        "the MySQL database of {} is not checked; it must have no retries or dead letters of the topics with gaps",
        database->service));
    co_return;
  }
  if (!database->url.empty()) {
    const bool is_checked = co_await check_schema_stays(database, renumbered);
    if (is_checked) co_return;
  }
  if (database->file.empty()) co_return;
  SqliteFile file = co_await SqliteFile::open(database->file);
  co_await check_file_stays(std::move(file), renumbered);
}

}  // namespace skerry::platform::data_move
