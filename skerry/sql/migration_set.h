// SPDX-License-Identifier: Apache-2.0
//
// MigrationSet is a folder of .sql files for Database::migrate or Service::database. The CMake function
// skerry_add_migrations compiles one into the program. See docs/build/migrations.md.
//
//   co_await db.migrate(sql::MigrationSet::from_folder("migrations"));
//
// A file's name starts with its version: 0001_users.sql, 000001_users.up.sql, 20240115103000_users.sql, or Flyway's
// V1.2__users.sql. Versions are compared as numbers. Down files (.down.sql, U1__), README.md, hidden files and editors'
// backups are ignored, and so is a section from "-- +goose Down", "-- +migrate Down", "-- migrate:down", or "-- Down"
// after "-- Up". Whatever would be skipped by mistake is refused: a file without a version or in a subfolder, two with
// one version, another ending, a comment that only resembles those above, or "${" in a string of a Flyway file.
//
// Files are UTF-8 or UTF-16. Line endings become LF, also inside strings. The checksum ignores the encoding, line
// endings, white space at both ends, and a down section.
//
// A timestamp may also be written as in 2024-01-15-1030_users.sql, but keep to one form. A file cannot have savepoints,
// or commands of psql or sqlite3. On PostgreSQL, `reset search_path` returns to the service's own schema. In a file
// without a transaction, a `set local` outside a block lasts for the rest of the file.
//
// On MySQL, DDL, `call` and `execute` commit even between `begin` and `commit`. Skerry skips `lock tables` around the
// plain inserts of a dump, and refuses it elsewhere, as it does `set sql_log_bin`. Without a baseline, it also refuses
// a first file whose `drop table if exists` or `drop database if exists` would remove anything.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skerry::sql {

namespace internal {
class Migrator;
}

/// One schema change. Never edit a migration that has been applied anywhere; add a new one instead.
struct Migration {
  int version;  ///< Positive. Migrations run in ascending order.
  std::string name;
  std::string script;
  /// If not empty, replaces `script` on PostgreSQL.
  std::string postgres_script = {};
  /// If not empty, replaces `script` on MySQL and MariaDB.
  std::string mysql_script = {};
};

struct MigrationFile {
  /// Such as "0001_users.sql".
  std::string name;
  /// As saved, in UTF-8 or UTF-16.
  std::string content;
};

enum class MigrationState : std::uint8_t {
  kApplied,
  kPending,
  kPartial,  ///< It runs without a transaction, and only some of its statements have run.
  kChanged,  ///< It was edited after it had been applied.
  kUnknown,  ///< It is applied, but not in the set. A newer program has it.
};

struct MigrationStatus {
  /// Such as "3", "20240115103000" or "1.2".
  std::string version;
  std::string name;
  MigrationState state = MigrationState::kPending;
  /// In the database's own format; empty if it has not been applied.
  std::string applied_at = {};
};

/// Creating a set reads and checks nothing. The calls that take it report its mistakes.
class MigrationSet {
 public:
  static MigrationSet from_folder(std::string path);
  static MigrationSet from_files(std::vector<MigrationFile> files);

  /// Adds migrations that are written in the program. They have lower versions than the files, and share a transaction.
  MigrationSet& after(std::vector<Migration> earlier);
  /// Limits each wait for another instance, and each statement on a server. The default is one hour.
  MigrationSet& timeout(std::chrono::milliseconds limit);

 private:
  friend class internal::Migrator;
  // The tag keeps the braces of a list of Migration from matching this constructor.
  enum class Tag : std::uint8_t {};
  MigrationSet(Tag, std::optional<std::string> folder, std::vector<MigrationFile> files);

  std::optional<std::string> folder_;
  std::vector<MigrationFile> files_;
  std::vector<Migration> listed_;
  std::chrono::milliseconds timeout_ = std::chrono::hours(1);
};

}  // namespace skerry::sql
