// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/stage/database_reader.h"

#include <sqlite3.h>

#include "skerry/base/defer.h"
#include "skerry/sql/internal/sqlite_values.h"

namespace skerry::platform::simulator {

Result<std::vector<sql::Row>> read_rows(sqlite3* connection, const std::string& sql,
                                        const std::vector<sql::Value>& arguments) {
  const auto refuse = [&](std::string_view why) { return fail(Error::invalid_argument("{}: {}", sql, why)); };
  sqlite3_stmt* statement = nullptr;
  const Defer finalize([&] { sqlite3_finalize(statement); });
  if (sqlite3_prepare_v2(connection, sql.c_str(), -1, &statement, nullptr) != SQLITE_OK)
    return refuse(sqlite3_errmsg(connection));
  if (sqlite3_stmt_readonly(statement) == 0 || sqlite3_column_count(statement) == 0)
    return refuse("expected a query; change data through the service");
  if (const int count = sqlite3_bind_parameter_count(statement); count != std::ssize(arguments))
    return refuse(fmt::format("expected {} arguments, got {}", count, arguments.size()));
  for (int index = 0; const sql::Value& argument : arguments) sql::internal::bind_value(statement, ++index, argument);
  const sql::internal::Columns columns = sql::internal::columns_of(statement);
  std::vector<sql::Row> rows;
  for (int code = sqlite3_step(statement); code != SQLITE_DONE; code = sqlite3_step(statement)) {
    if (code != SQLITE_ROW) return refuse(sqlite3_errmsg(connection));
    std::vector<sql::Value> values;
    for (int i = 0; i < std::ssize(*columns); ++i) values.push_back(sql::internal::value_of(statement, i));
    rows.emplace_back(columns, std::move(values));
  }
  return rows;
}

Result<std::vector<sql::Row>> DatabaseReader::read(Machine& machine, const std::string& sql,
                                                   const std::vector<sql::Value>& arguments) {
  if (machine.store == Store::kPostgres) return machine.read(sql, arguments);
  if (!machine.sqlite_files.contains(machine.database))
    return fail(Error::not_found("the service {} has no database", machine.name));
  Reader& reader = readers_[machine.name];
  reader.node.machine = &machine;
  const Stage::Acting acting(&reader.node);
  if (reader.connection == nullptr) {
    sqlite3_open_v2(machine.database.c_str(), &reader.connection, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
    sqlite3_db_config(reader.connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, static_cast<int*>(nullptr));
    sql::internal::add_collations(reader.connection);
  }
  return read_rows(reader.connection, sql, arguments);
}

std::vector<std::string> DatabaseReader::texts(Machine& machine, const std::string& sql,
                                               const std::vector<sql::Value>& arguments) {
  const Result<std::vector<sql::Row>> rows = read(machine, sql, arguments);
  if (!rows && (rows.error().code() == Code::kNotFound || rows.error().message().contains("no such table") ||
                rows.error().detail("sqlstate") == "42P01"))
    return {};
  if (!rows) Stage::current()->end(kSettles, fmt::format("cannot read {}: {}", machine.name, rows.error().message()));
  std::vector<std::string> found;
  for (const sql::Row& row : *rows) found.push_back(row.as<std::string>().value());
  return found;
}

void DatabaseReader::close(const Machine& machine) {
  Reader& reader = readers_[machine.name];
  const Stage::Acting acting(&reader.node);
  sqlite3_close(std::exchange(reader.connection, nullptr));
}

}  // namespace skerry::platform::simulator
