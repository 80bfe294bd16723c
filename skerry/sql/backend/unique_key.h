// SPDX-License-Identifier: Apache-2.0
//
// Finds the columns of a violated unique key, which both engines report only as text. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/error.h"

namespace skerry::sql::internal {

/// The name of an error's detail, which occurs once for each column.
inline constexpr const char* kDuplicateColumn = "duplicate_column";

Error with_duplicate_columns(Error error, std::span<const std::string> columns);

/// Reads "Key (org, lower(email))=(...) already exists", in any language of the server.
std::vector<std::string> postgres_key_columns(std::string_view detail);
/// Reads "users.org, users.email".
std::vector<std::string> sqlite_key_columns(std::string_view list);
/// Returns those of the table's columns that the key of a CREATE INDEX statement uses.
std::vector<std::string> sqlite_index_columns(std::string_view sql, std::span<const std::string> table_columns);

}  // namespace skerry::sql::internal
