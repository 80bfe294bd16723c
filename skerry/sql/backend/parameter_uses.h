// SPDX-License-Identifier: Apache-2.0
//
// Finds out what each placeholder meets. It follows the value outwards through whatever keeps its meaning, such as
// parentheses, sums and `coalesce`, and stops at anything that it does not know. An engine must treat the lack of an
// answer as a hazard wherever the form of the argument matters. Pure.
#pragma once

#include <optional>

#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {

enum class Operand : std::uint8_t { kUnknown, kNumber, kTime, kDate, kText, kSixteenBytes };

/// For a type as it is written in a declaration or a cast.
Operand operand_of(std::string_view type);

struct ParameterUse {
  /// Ordered by how much the place says about the type.
  enum class Place : std::uint8_t {
    kComputed,
    kSelected,  // a whole column of the result
    kCompared,  // with a column
    kStored,    // in a column, or in a cast or a LIMIT
  };
  /// The column's values that equal it go with the greater ones (`c >= ?`, `c < ?`), or with the lesser ones.
  enum class Bound : std::uint8_t { kNeither, kStart, kEnd };
  /// The index of its argument.
  std::size_t argument = 0;
  Place place = Place::kComputed;
  /// The column that it meets: its name, or its position in an INSERT without names or in a CALL. `tables` has those
  /// that may own it, as written and the nearest first. Without a column, it has all of the statement's.
  std::string column = {};
  std::optional<std::size_t> position = std::nullopt;
  std::vector<std::string> tables = {};
  /// What a function, a cast or a literal shows of the type. An engine replaces it with that of the column.
  Operand type = Operand::kUnknown;
  /// If a number there counts time, as in `interval ? second`, the microseconds in its unit.
  std::int64_t unit = 0;
  Bound bound = Bound::kNeither;
  bool is_arithmetic = false;  // it, or what it meets
  bool is_operand = false;     // of + - * / or %
  bool is_in_division = false;
  bool is_concatenated = false;
  bool is_compared = false;
  bool is_ordered = false;  // compared for more than equality
  bool is_ranked = false;   // by `greatest` or the like
  bool is_collated = false;
  bool is_null_test = false;
  bool meets_day = false;  // a date without a time
  bool meets_32_characters = false;
  bool meets_call = false;
  bool meets_difference = false;
  bool meets_unknown = false;  // a function, an operator or a string
  bool is_in_json = false;     // an argument of a JSON function
  bool may_be_key = false;     // of a JSON operator
  bool is_cast = false;
  bool is_offset = false;   // in a sum that involves a function or another argument, either of which may be a clock
  bool is_rounded = false;  // to a whole `unit`

  bool has_column() const { return !column.empty() || position; }
  /// Whether a duration stands for its own count, provided that `unit` is zero.
  bool takes_count() const { return is_cast || (has_column() && !is_offset); }
  /// Whether any form of the argument will do.
  bool is_indifferent() const { return is_null_test || place == Place::kSelected; }
};

/// One for each placeholder.
std::vector<ParameterUse> find_parameter_uses(std::span<const Token> tokens, Engine engine);

}  // namespace skerry::sql::internal
