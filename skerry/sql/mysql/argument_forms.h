// SPDX-License-Identifier: Apache-2.0
//
// Chooses the form of an argument by the column or function that it meets: a duration is a time or a count, a UUID is
// text or 16 bytes. MariaDB does not describe parameters, and MySQL not their width, so the session looks up the
// columns that the statement's text names. Pure.
#pragma once

#include "skerry/sql/backend/parameter_uses.h"
#include "skerry/sql/mysql/columns.h"

namespace skerry::sql::internal::mysql {

Operand type_of_column(const ColumnType& column);
/// Whether the server is known to convert neither the argument nor, because of it, what it meets.
bool fits_target(const Value& argument, const ParameterUse& target);
bool depends_on_target(const Value& argument);
/// Says why no form of the argument is known to be right, or is empty.
std::string_view hazard_of(const Value& argument, const ParameterUse& target);
/// The result is plain, except for a decimal or a time.
Result<Value> form_for(const Value& argument, const ParameterUse& target);

}  // namespace skerry::sql::internal::mysql
