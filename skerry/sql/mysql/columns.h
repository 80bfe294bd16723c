// SPDX-License-Identifier: Apache-2.0
//
// Reads the values of a row, in the binary form of prepared statements or as text. Pure.
#pragma once

#include <vector>

#include "skerry/sql/mysql/wire.h"

namespace skerry::sql::internal::mysql {

/// The servers send some computed `bit` values as decimal digits, under the same type as those that are bytes.
enum class BitForm : std::uint8_t { kBytes, kDigits, kUnknown };

struct ColumnType {
  FieldType type = FieldType::kNull;
  bool is_unsigned = false;
  bool is_binary = false;
  bool has_binary_flag = false;
  /// A computed column has no database, and a table only if it comes from a view or a subquery.
  bool has_database = false;
  bool has_table = false;
  /// Decides for a value that is valid in both forms. With kUnknown, it is read as a Blob.
  BitForm bit_form = BitForm::kBytes;
  std::uint32_t width = 0;
};

/// Reads the definition of a column and returns its name.
std::string_view read_column(FieldReader& fields, ColumnType& column);
std::vector<Value> read_binary_row(FieldReader& fields, std::span<const ColumnType> columns);
std::vector<Value> read_text_row(FieldReader& fields, std::span<const ColumnType> columns);

}  // namespace skerry::sql::internal::mysql
