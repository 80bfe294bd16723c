// SPDX-License-Identifier: Apache-2.0
//
// Maps SQLite result codes (https://www.sqlite.org/rescode.html) to errors.
#pragma once

#include <string_view>

#include "skerry/base/error.h"

struct sqlite3;

namespace skerry::sql::internal {

/// Returns the error for the last failure of `connection`, whose extended result code is `code`. docs/reference/sql.md
/// lists the mapping. The detail "sqlite" holds the name of the code.
Error sqlite_error(sqlite3* connection, int code, std::string_view what);

/// The error for a feature that SQLite lacks.
Error needs_postgres(std::string_view feature, std::string_view product = "SQLite");

}  // namespace skerry::sql::internal
