// SPDX-License-Identifier: Apache-2.0
//
// Scans SQL text to number its placeholders for PostgreSQL and to find out what it does. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/sql/backend/parameter_uses.h"

namespace skerry::sql::internal::postgres {

enum class StatementKind : std::uint8_t {
  kRead,
  kWrite,    // INSERT, UPDATE, DELETE or MERGE, also inside another statement
  kUtility,  // DDL, VACUUM, CALL and the rest, some of which cannot run in a transaction
  kCopy,
  kControl,  // would change state that the pool tracks: BEGIN, COMMIT, LISTEN, DEALLOCATE and the like
};

inline constexpr std::size_t kMaxArguments = 65'535;

/// What all uses of a parameter say together.
struct ParameterPlace {
  ParameterUse::Place place = ParameterUse::Place::kComputed;
  bool is_concatenated = false;
  bool is_arithmetic = false;
  bool is_in_division = false;
  bool is_compared = false;
  bool is_cast = false;
  bool is_ordered = false;
  bool meets_difference = false;
  /// Whether something other than a parameter may decide its type.
  bool is_constrained = false;
  /// What a duration counts if it must be a number: so many microseconds, its own unit (zero), or kUnclear.
  std::optional<std::int64_t> unit = std::nullopt;
  static constexpr std::int64_t kUnclear = -1;
};

struct StatementText {
  /// The text with $1, $2 in place of `?` and `?N`, and `?` in place of `??`. Unchanged if it already uses $1.
  std::string sql;
  std::size_t parameters = 0;
  /// A script is kControl if any of its statements is.
  StatementKind kind = StatementKind::kUtility;
  /// Whether any statement leaves a setting, a temporary table or a cursor that outlasts its transaction.
  bool changes_settings = false;
  /// For spans: "SELECT", "users" and "SELECT users". The table is empty if none was found.
  std::string operation;
  std::string table;
  std::string summary;
  std::vector<ParameterPlace> places = {};
  /// Whether it turns values into text, as `->>` and `::text` do, where a boolean becomes a word.
  bool converts_to_text = false;
};

StatementText scan_statement(std::string_view sql);

}  // namespace skerry::sql::internal::postgres
