// SPDX-License-Identifier: Apache-2.0
//
// A snapshot of an SQLite database that other processes are writing to. One connection holds the write lock for a
// moment, and a second one keeps reading that moment's state afterwards. All calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "platform/backup/files.h"

struct sqlite3;

namespace skerry::platform::backup {

using SqliteHandle = std::unique_ptr<sqlite3, int (*)(sqlite3*)>;

/// A call fails with ABORTED if another process holds a lock for too long.
class SqliteSnapshot {
 public:
  static Result<SqliteSnapshot> open(const Path& file);

  Result<> pause_writes(std::chrono::steady_clock::time_point deadline);
  /// Fixes the state that copy_to() saves.
  Result<> pin();
  void resume_writes();
  /// Ends the snapshot. The copy is not synced.
  Result<> copy_to(const Path& copy);

  const Path& file() const { return file_; }
  /// After pin().
  std::uint64_t bytes() const { return bytes_; }
  /// Without a write-ahead log, nobody can commit until the snapshot ends.
  bool blocks_writers() const { return blocks_writers_; }

 private:
  SqliteSnapshot(Path file, SqliteHandle locker, SqliteHandle reader)
      : file_(std::move(file)), locker_(std::move(locker)), reader_(std::move(reader)) {}

  Path file_;
  SqliteHandle locker_, reader_;
  std::uint64_t bytes_ = 0;
  bool blocks_writers_ = false;
};

/// Checks the structure of a copy without changing it. Fails with DATA_LOSS if it is damaged, and with UNIMPLEMENTED if
/// its schema needs an extension or a function of its service.
Result<> check_database(const Path& file);

/// Removes all tables in one transaction, also from a damaged database. The file stays.
Result<> empty_database(const Path& file);

/// `pragma application_id`: empty for 0, and nullopt if it cannot be read now.
std::optional<std::string> read_application_id(const Path& file);
/// Sets a random one where it is 0, and returns that, or else the empty text. Unlike a table, it changes no schema.
std::string give_application_id(const Path& file);

}  // namespace skerry::platform::backup
