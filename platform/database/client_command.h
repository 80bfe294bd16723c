// SPDX-License-Identifier: Apache-2.0
//
// The command lines of the engines' own programs. A password goes into the environment, which other users cannot read.
// NOT_FOUND names the program to install.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "platform/child/process.h"
#include "platform/database/dev_database.h"

namespace skerry::platform::database {

/// sqlite3, psql or mysql, with the service's tables in reach.
Result<ProcessOptions> shell_command(const DevDatabase& database);
/// pg_dump or mysqldump, which writes the service's tables to `file` as SQL. Precondition: the engine has a server.
Result<ProcessOptions> dump_command(const DevDatabase& database, const std::filesystem::path& file);

/// The name as the engine quotes it in SQL.
std::string quoted_name(std::string_view name, sql::Engine engine);

}  // namespace skerry::platform::database
