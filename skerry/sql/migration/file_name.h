// SPDX-License-Identifier: Apache-2.0
//
// Reads the name of a migration file, in the conventions of the common migration tools. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/options.h"

namespace skerry::sql::internal {

struct MigrationVersion {
  /// Never empty. 1.0 is the same as 1.
  std::vector<std::int64_t> parts;

  /// Reads the version at the start of a name, such as "V1.2__users".
  static std::optional<MigrationVersion> parse(std::string_view name);
  std::string text() const;
  /// Its number in the ledger: a negative hash if it has several parts.
  std::int64_t key() const;
  friend auto operator<=>(const MigrationVersion&, const MigrationVersion&) = default;
};

struct MigrationName {
  MigrationVersion version;
  /// Set if the file is for one engine.
  std::optional<Engine> engine;
};

/// Returns nullopt for a down migration and for what is plainly no migration. Fails for any other file that cannot run.
Result<std::optional<MigrationName>> read_migration_name(std::string_view file);

}  // namespace skerry::sql::internal
