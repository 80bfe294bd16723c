// SPDX-License-Identifier: Apache-2.0
//
// Creates and finds this module's tables.
#pragma once

#include <string>

#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// Runs a script for portable_script(), unless the database has already had the change with this name.
Task<> change_schema_once(sql::Database& database, std::string name, std::string script);

/// For code that an operator points at a database, in which the service may not have created every table.
Task<bool> has_table(sql::Database& database, std::string name);

}  // namespace skerry::events::internal
