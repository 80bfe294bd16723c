// SPDX-License-Identifier: Apache-2.0
//
// DatabaseMove copies the SQLite database of one service into its schema on PostgreSQL. One transaction copies and
// compares all tables, so the schema has all of the rows or none.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/data_move/data_move.h"
#include "platform/data_move/database/empty_schema.h"
#include "platform/data_move/database/service_database.h"
#include "platform/data_move/database/table_copy.h"
#include "skerry/sql/database.h"

namespace skerry::platform::data_move {

class DatabaseMove {
 public:
  /// `renumbered` is null if no offset changes. All arguments but the first must outlive the move.
  DatabaseMove(ServiceDatabase database, const DevSettings& settings, const MigrationOptions& options,
               const events::internal::MovedEvents* renumbered, const Report& report)
      : database_(std::move(database)),
        settings_(settings),
        options_(options),
        renumbered_(renumbered),
        report_(report) {}

  std::string title() const { return "database of " + database_.service; }
  const std::string& schema() const { return database_.schema; }

  /// Opens the source. Fails if the schema holds rows, unless they equal the source's or may be replaced.
  Task<> check();
  Task<> describe();
  /// Fails if the source has a migration, a table or a column that the schema then lacks.
  Task<> create_tables();
  Task<> copy();

 private:
  Result<> open_source();
  Task<std::unique_ptr<sql::Database>> connect(std::string schema) const;
  Result<std::vector<TableCopy>> plan_copies(const TargetTables& target, sql::Transaction& tx) const;
  Task<> check_target(sql::Transaction& tx);
  Task<> compare(sql::Transaction& tx);
  Task<> empty_tables(sql::Transaction& tx, TargetTables target, std::vector<TableCopy>& copies) const;
  Task<> fill(sql::Transaction& tx);
  Result<std::map<std::string, std::int64_t>> last_keys(const std::vector<TableCopy>& copies) const;
  Error occupied(std::string_view how) const;

  ServiceDatabase database_;
  const DevSettings& settings_;
  const MigrationOptions& options_;
  const events::internal::MovedEvents* const renumbered_;
  const Report& report_;
  std::optional<SqliteFile> source_;
  /// Without the skipped ones.
  std::vector<std::string> tables_;
  /// Empty if the source has no migrations.
  std::vector<MigrationCommand> commands_;
  /// An earlier run has moved the database.
  bool is_moved_ = false;
  std::int64_t rows_ = 0;
};

}  // namespace skerry::platform::data_move
