// SPDX-License-Identifier: Apache-2.0
//
// Turns listed migrations and migration files into the steps for one engine. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "skerry/sql/migration/file_name.h"
#include "skerry/sql/migration_set.h"

namespace skerry::sql::internal {

struct MigrationStep {
  MigrationVersion version;
  std::string name;
  /// Of a file: its text in UTF-8, with empty lines in place of annotations and down sections.
  std::string script;
  bool is_file = false;
  bool forbids_transaction = false;
  bool is_first_file = false;

  std::int64_t checksum() const;
  /// Also true if the script has moved from the program to a file since it was applied.
  bool matches(std::int64_t applied_checksum) const;
  /// "migration 2 (names)"
  std::string title() const;
};

/// Returns the steps in the order of their versions, the listed ones first.
Result<std::vector<MigrationStep>> migration_steps(Engine engine, std::span<const Migration> listed,
                                                   std::span<const MigrationFile> files);

}  // namespace skerry::sql::internal
