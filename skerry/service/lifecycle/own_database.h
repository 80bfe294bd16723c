// SPDX-License-Identifier: Apache-2.0
//
// The database of a service, with its migrations. It is an interface, and its implementation is in database.cc, so that
// only a program that calls Service::database() links the SQL engines.
#pragma once

#include <filesystem>
#include <memory>

#include "skerry/service/internal/flags.h"
#include "skerry/sql/database.h"

namespace skerry::internal {

class OwnDatabase {
 public:
  virtual ~OwnDatabase() = default;

  virtual sql::Database& get() = 0;
  virtual bool is_on_server() const = 0;
  virtual Task<> connect() = 0;
  virtual Task<> reconfigure(sql::DatabaseOptions options) = 0;

  virtual Result<> add_migrations(std::vector<sql::Migration> listed, std::optional<sql::MigrationSet> files) = 0;
  virtual bool has_migrations() const = 0;
  /// Call it after the program has declared its own flags, which keep their meaning if they have the same names.
  virtual Result<> read_flags(Flags& flags) = 0;
  /// Whether the process must call run_command() instead of serving.
  virtual bool has_command() const = 0;
  /// Returns the exit code.
  virtual Task<int> run_command() = 0;
  /// Migrates, or with --no-migrate fails unless the schema is up to date.
  virtual Task<> prepare() = 0;

  /// Call it at the end of a stop. It corrects the last answer at kDueWorkPath, if need be.
  virtual Task<> report_untold_work(std::filesystem::path data) = 0;
};

using MakeDatabase = std::unique_ptr<OwnDatabase> (*)(sql::DatabaseOptions);

}  // namespace skerry::internal
