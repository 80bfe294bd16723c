// SPDX-License-Identifier: Apache-2.0
//
// Lists as arguments. A std::vector is a set of values in `in (?)`, and an array everywhere else.
//
// Value has no alternative for a list, so a list travels as text: the array's, then one digit for the kind of each
// element, then a mark. The mark is random and never leaves the process, so no text from outside can pass for a list.
// Database and Transaction remove it before an engine sees the argument.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/executor.h"

namespace skerry::sql::internal {

/// Returns the array of a list, and any other text unchanged.
std::string_view without_list_mark(std::string_view text);
/// Makes each list a plain array, and removes the types (typed_value.h) that the engine has no use for.
void remove_marks(Engine engine, std::vector<Value>& arguments);
bool is_list(const Value& value);
bool has_list(const std::vector<Value>& arguments);

/// Rewrites each `in (?)` that has a list for the engine, and makes the other lists plain arrays. Fails if a list is
/// only a part of what follows IN, where it would be compared as one value.
Result<> bind_lists(Engine engine, std::string& sql, std::vector<Value>& arguments);
Result<> bind_lists(Engine engine, std::vector<Statement>& statements);

}  // namespace skerry::sql::internal
