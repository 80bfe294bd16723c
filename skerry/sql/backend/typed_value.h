// SPDX-License-Identifier: Apache-2.0
//
// Value has no alternative for a bool, a duration and the like, so such an argument travels as a list does (lists.h):
// its text, then its ArgumentType, then a random mark that never leaves the process. SQLite gets the plain value. The
// other engines choose its form when they know where the statement puts it.
#pragma once

#include "skerry/sql/types.h"

namespace skerry::sql::internal {

using Kind = ArgumentType::Kind;

/// Bytes that no text from outside can guess.
std::string random_mark();
ArgumentType type_of(const Value& argument);
/// Both return an argument without a type unchanged.
std::string_view without_type(std::string_view text);
Value plain_value(const Value& argument);

/// Saturates. Precondition: the type is that of a duration.
std::int64_t microseconds_of(std::int64_t count, ArgumentType type);
/// "-25:00:01.500000", which PostgreSQL reads as an interval or a time.
std::string duration_text(std::int64_t microseconds);

}  // namespace skerry::sql::internal
