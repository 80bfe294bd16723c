// SPDX-License-Identifier: Apache-2.0
//
// Scans SQL text to put its placeholders into the form that MySQL knows, and to find out what it does. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::sql::internal::mysql {

enum class StatementKind : std::uint8_t {
  kRead,
  kWrite,
  kDefinition,  // DDL and the rest that commits the open transaction
  kSetting,     // outlasts the transaction
  kControl,     // would change state that the pool tracks
};

struct StatementText {
  /// The text with a bare `?` in place of `?N` and `$N`.
  std::string sql;
  std::size_t arguments = 0;
  /// The index of the argument for each `?`.
  std::vector<std::size_t> order;
  /// The positions of the `?` that the server may compare or compute with: all but patterns and limits.
  std::vector<std::size_t> operands;
  /// It turns a value into a number or a time by itself, with a cast, `+ 0` or `* 1`.
  bool has_conversion = false;
  StatementKind kind = StatementKind::kRead;
  /// For spans: "SELECT", "users" and "SELECT users". The table is empty if none was found.
  std::string operation;
  std::string table;
  std::string summary;
  /// As in `from (values (?))`, where MariaDB reads the argument as an empty string. The rows of an INSERT do not
  /// count.
  bool has_parameter_in_values_table = false;
  /// A CALL, or a compound statement of MariaDB. Its text does not show whether it commits.
  bool runs_program = false;
  /// It leaves a setting, a variable or a temporary table that outlasts its transaction.
  bool changes_session = false;

  /// Some of the others cannot be prepared.
  bool needs_preparation() const {
    return arguments > 0 || kind == StatementKind::kRead || kind == StatementKind::kWrite;
  }
};

StatementText scan_statement(std::string_view sql);

}  // namespace skerry::sql::internal::mysql
