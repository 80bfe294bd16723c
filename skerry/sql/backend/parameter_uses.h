// SPDX-License-Identifier: Apache-2.0
//
// Reads from the tokens around each placeholder how a statement uses it. This is no parser: what it does not recognise
// is kComputed, without a column. Pure.
#pragma once

#include <optional>

#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {

struct ParameterUse {
  /// Ordered by how much the place says about the type.
  enum class Place : std::uint8_t {
    kComputed,
    kSelected,  // a whole column of the result
    kCompared,  // with a column
    kStored,    // in a column, or in a cast or a LIMIT
  };
  /// The index of its argument.
  std::size_t argument = 0;
  Place place = Place::kComputed;
  /// The column that it is stored in, compared with or added to, also through `coalesce` or `case`: its name, or its
  /// position in an INSERT without names. `tables` has those that may own it, as written and the nearest first.
  std::string column = {};
  std::optional<std::size_t> position = std::nullopt;
  std::vector<std::string> tables = {};
  /// In upper case: the function that it is a whole argument of, the one whose result is its other operand, the type of
  /// its `cast`, and the unit of `interval ? unit`.
  std::string function = {}, other_function = {}, cast = {}, unit = {};
  bool is_added = false;
  bool is_concatenated = false;
};

/// One for each placeholder. Precondition: the engine is not SQLite.
std::vector<ParameterUse> find_parameter_uses(std::span<const Token> tokens, Engine engine);

}  // namespace skerry::sql::internal
