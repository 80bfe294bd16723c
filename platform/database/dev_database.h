// SPDX-License-Identifier: Apache-2.0
//
// Finds the database that a service has under `skerry dev`, and refuses one that may be in production.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "platform/backup/store.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/sql/options.h"

namespace skerry::platform::database {

struct DevDatabase {
  std::string service;
  /// The system's data directory.
  std::filesystem::path data = {};
  sql::Engine engine = sql::Engine::kSqlite;
  /// SQLite only. Resolved.
  std::filesystem::path file = {};
  /// The others are for a server. The URL may hold a password.
  std::string url = {};
  backup::Store server = {};
  /// PostgreSQL's schema, or MySQL's database.
  std::string schema = {};
  /// The service's environment.
  Environment variables = {};
  /// Whether Skerry has chosen this place for the service, rather than a setting.
  bool is_own = true;
  /// The entries of the project that lead to it, in their order, and those of them that belong to another service.
  std::vector<std::string> users = {};
  std::vector<std::string> other_services = {};

  /// "the schema todo of PostgreSQL at 127.0.0.1/shop"
  std::string text() const;
};

/// Whether the system with this directory and these stores may have that database. One server has many addresses, so a
/// database of the same name counts unless another port or another machine shows that it differs.
bool may_use(const DevDatabase& database, const std::filesystem::path& data, const backup::StoreMap& stores);

/// `schema` is empty unless the program chooses its own. FAILED_PRECONDITION unless `skerry dev` has last run the
/// service on this database, `skerry run` has left no trace, and a server is on this machine. Asks no server. Blocks.
Result<DevDatabase> find_dev_database(const DevSettings& settings, const std::string& service,
                                      const std::string& schema = {});

}  // namespace skerry::platform::database
