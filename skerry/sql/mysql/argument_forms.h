// SPDX-License-Identifier: Apache-2.0
//
// Chooses the form of an argument by the column or function that it meets: a duration is a time or a count, a UUID is
// text or 16 bytes. MariaDB does not describe parameters, and MySQL not their width, so the session looks up the
// columns that the statement's text names. Pure.
#pragma once

#include "skerry/sql/backend/parameter_uses.h"
#include "skerry/sql/mysql/columns.h"

namespace skerry::sql::internal::mysql {

/// What the form of an argument depends on.
struct Target {
  enum class Type : std::uint8_t { kUnknown, kNumber, kTime, kDate, kText, kSixteenBytes };
  Type type = Type::kUnknown;
  bool is_added = false;
  /// Of `interval ? unit`; otherwise zero.
  std::int64_t unit_microseconds = 0;
};

/// `column` is null if it is not known. `inferred` is the type that the server gave the parameter.
Target target_of(const ParameterUse& use, const ColumnType* column, FieldType inferred);
bool depends_on_target(const Value& argument);
/// The result is plain, except for a decimal or a time. Sets `warning` if the argument may not arrive as it was meant.
Result<Value> form_for(const Value& argument, const Target& target, std::string_view& warning);

}  // namespace skerry::sql::internal::mysql
