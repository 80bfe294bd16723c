// SPDX-License-Identifier: Apache-2.0
//
// Refuses arguments that could not be read back. A Codec cannot fail, and sql::named also encodes members that a
// statement does not use. So such a value travels as marked text, and the statement that takes it fails.
#pragma once

#include <span>

#include "skerry/base/result.h"
#include "skerry/sql/value.h"

namespace skerry::sql::internal {

/// Returns `value` if `problem` is null.
Value unless_unreadable(const char* problem, Value value);
/// Fails if an argument, or an element of one, is what unless_unreadable() put in the place of a value.
Result<> check_readable(std::span<const Value> arguments);
/// For the arguments of a write on SQLite, which stores any bytes as text.
Result<> check_utf8(std::span<const Value> arguments);

}  // namespace skerry::sql::internal
