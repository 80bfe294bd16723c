// SPDX-License-Identifier: Apache-2.0
//
// Creates the tables of this module without a bus, for a tool that fills them.
#pragma once

#include <string>

#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// Creates the table, and those that go with it, as a service does. Returns false for any other name.
Task<bool> create_event_table(sql::Database& database, std::string table);

}  // namespace skerry::events::internal
