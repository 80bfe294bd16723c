// SPDX-License-Identifier: Apache-2.0
//
// Chooses the form of a duration, a decimal or a day by what it meets. SQLite has no such types: it computes with the
// year of a time's text, and takes any text for greater than any number.
#pragma once

#include "skerry/sql/backend/parameter_uses.h"
#include "skerry/sql/value.h"

struct sqlite3_stmt;

namespace skerry::sql::internal {

/// Belongs to one prepared statement.
class ArgumentForms {
 public:
  /// Returns the values to bind, or none if those are the arguments. Sets `hazard` if one may lose its meaning.
  std::vector<Value> choose(sqlite3_stmt* statement, std::span<const Value> arguments, std::string& hazard);
  /// After a refusal: SQLite notices a change of the schema only when the statement runs.
  void forget_columns() { version_ = -1; }

 private:
  std::vector<ParameterUse> uses_;
  // How often SQLite had compiled the statement again, as it does after a change of the schema.
  int version_ = -1;
};

}  // namespace skerry::sql::internal
