// SPDX-License-Identifier: Apache-2.0
//
// SqliteFile reads a database that no process has open, with what a crash has left in its write-ahead log. Unlike
// sql::Database, it creates and changes no file. All calls block.
#pragma once

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/value.h"

struct sqlite3;
struct sqlite3_stmt;

namespace skerry::platform::data_move {

using Rows = std::vector<std::vector<sql::Value>>;

struct SourceColumn {
  std::string name;
  bool is_key = false;
  bool is_generated = false;
  /// An `integer primary key`, which SQLite fills in if an insert leaves it out.
  bool is_row_id = false;
};

/// A name as SQLite and PostgreSQL quote it.
std::string sql_name(std::string_view name);

class SqliteFile {
 public:
  /// Must not outlive its file.
  class Cursor {
   public:
    /// Returns the next rows, and none only at the end.
    Result<Rows> next();

   private:
    friend SqliteFile;
    explicit Cursor(std::shared_ptr<sqlite3_stmt> statement) : statement_(std::move(statement)) {}
    std::shared_ptr<sqlite3_stmt> statement_;
  };

  /// FAILED_PRECONDITION if a process has the database open.
  static Result<SqliteFile> open(const std::filesystem::path& path);

  /// Without SQLite's own, and those that only serve a virtual table.
  Result<std::vector<std::string>> tables() const;
  Result<std::vector<SourceColumn>> columns(const std::string& table) const;
  Result<Cursor> read(const std::string& query) const;
  /// For a result that is known to be small.
  Result<Rows> read_all(const std::string& query) const;

 private:
  explicit SqliteFile(std::shared_ptr<sqlite3> handle) : handle_(std::move(handle)) {}
  std::shared_ptr<sqlite3> handle_;
};

}  // namespace skerry::platform::data_move
