// SPDX-License-Identifier: Apache-2.0
//
// Creates a service's tables on PostgreSQL with the code that creates them when the service starts there.
#pragma once

#include <string>
#include <vector>

#include "platform/data_move/database/service_database.h"
#include "platform/data_move/database/sqlite_file.h"
#include "skerry/sql/database.h"

namespace skerry::platform::data_move {

struct MigrationCommand {
  /// Without the flag.
  ProcessOptions program;
  /// Whether it is a release that was rolled back before the current one.
  bool is_earlier = false;
};

/// The commands that apply the service's migrations at `url`: one for the service, and one for each of its releases.
Result<std::vector<MigrationCommand>> plan_migrations(const DevSettings& settings, const ServiceDatabase& database,
                                                      const std::string& url);

/// Runs the commands until the target has the source's migrations. FAILED_PRECONDITION if it then has others.
Task<> apply_migrations(std::vector<MigrationCommand> planned, const SqliteFile* source, sql::Database& target);
/// Creates those of the tables that belong to the library.
Task<> create_library_tables(std::vector<std::string> tables, sql::Database& target);

}  // namespace skerry::platform::data_move
