// SPDX-License-Identifier: Apache-2.0
//
// ServiceMigrations holds a service's migrations, and carries out the flags that run them apart from its start.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "skerry/service/internal/flags.h"
#include "skerry/sql/database.h"

namespace skerry::internal {

class ServiceMigrations {
 public:
  Result<> add(std::vector<sql::Migration> listed, std::optional<sql::MigrationSet> files);
  /// Call it after the program has declared its own flags, which keep their meaning if they have the same names.
  Result<> read_flags(Flags& flags);

  bool is_empty() const { return listed_.empty() && !files_; }
  /// Whether the process must call run_command() instead of serving.
  bool has_command() const { return migrates_only_ || shows_status_ || baseline_; }
  /// Returns the exit code.
  Task<int> run_command(sql::Database& database) const;
  /// Migrates, or with --no-migrate fails unless the schema is up to date.
  Task<> prepare(sql::Database& database) const;

 private:
  sql::MigrationSet all() const;

  std::vector<sql::Migration> listed_;
  std::optional<sql::MigrationSet> files_;
  bool migrates_only_ = false;
  bool shows_status_ = false;
  bool only_checks_ = false;
  std::optional<std::string> baseline_;
};

}  // namespace skerry::internal
