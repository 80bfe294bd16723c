// SPDX-License-Identifier: Apache-2.0
//
// How values pass to and from SQLite, for code that has a connection of its own.
#pragma once

#include "skerry/sql/row.h"

struct sqlite3;
struct sqlite3_stmt;

namespace skerry::sql::internal {

Value value_of(sqlite3_stmt* statement, int column);
Columns columns_of(sqlite3_stmt* statement);
/// The value must outlive the execution of the statement. Returns SQLite's result code.
int bind_value(sqlite3_stmt* statement, int index, const Value& value);
/// Adds those that the schema of a Database may name.
void add_collations(sqlite3* connection);

}  // namespace skerry::sql::internal
