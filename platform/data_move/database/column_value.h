// SPDX-License-Identifier: Apache-2.0
//
// What a value of SQLite becomes in a column of PostgreSQL. Does no I/O.
#pragma once

#include <string>

#include "skerry/base/result.h"
#include "skerry/sql/value.h"

namespace skerry::platform::data_move {

struct TargetColumn {
  std::string name;
  /// As declared, such as "numeric(10,2)" or the name of a domain.
  std::string type;
  /// Without domains and limits, such as "numeric".
  std::string base;
  /// The type has a length or a precision.
  bool is_limited = false;
  bool is_required = false;
  bool is_generated = false;
  /// Also true of an identity column.
  bool has_default = false;
};

/// Returns NULL, bytes for a bytea, or else text. FAILED_PRECONDITION says why the column cannot hold the value, and
/// does not quote it.
Result<sql::Value> value_for(const TargetColumn& column, const sql::Value& value);
/// Whether only the server can tell if a result of value_for() fits, and how it will write it.
bool needs_server(const TargetColumn& column);
/// Whether PostgreSQL's text can hold this.
bool is_postgres_text(std::string_view text);

}  // namespace skerry::platform::data_move
