// SPDX-License-Identifier: Apache-2.0
//
// Value has no alternative for a bool, a duration and the like, so such an argument travels as a list does (lists.h):
// its text, then its ArgumentType, then a random mark that never leaves the process. An engine chooses its
// form when it knows where the statement puts it.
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
/// Such a Timestamp may be a std::chrono::sys_days, which stands for a date.
bool is_midnight(const Value& argument);

/// Saturates. Precondition: the type is that of a duration.
std::int64_t microseconds_of(std::int64_t count, ArgumentType type);
/// "-25:00:01.500000", which PostgreSQL reads as an interval or a time, or "12 months" for a unit of the calendar.
std::string duration_text(std::int64_t count, ArgumentType type);
/// The duration as the text of a number of units, each of so many microseconds.
std::string count_in_unit(const Value& duration, std::int64_t unit);

inline constexpr std::string_view kUnknownUnit =
    "is a duration, but the statement does not show which unit it needs; convert it to that unit and pass `.count()`";
std::string argument_problem(std::size_t index, std::string_view problem, std::string_view statement);

}  // namespace skerry::sql::internal
