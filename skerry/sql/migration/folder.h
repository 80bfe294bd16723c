// SPDX-License-Identifier: Apache-2.0
//
// Reads the migration files of a folder. It blocks.
#pragma once

#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/migration_set.h"

namespace skerry::sql::internal {

Result<std::vector<MigrationFile>> read_migration_folder(const std::string& folder);

}  // namespace skerry::sql::internal
