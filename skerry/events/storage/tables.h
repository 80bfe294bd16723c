// SPDX-License-Identifier: Apache-2.0
//
// For code that an operator points at a database, in which the service may not have created every table.
#pragma once

#include <string>

#include "skerry/sql/database.h"

namespace skerry::events::internal {

Task<bool> has_table(sql::Database& database, std::string name);

}  // namespace skerry::events::internal
