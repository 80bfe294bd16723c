// SPDX-License-Identifier: Apache-2.0
//
// Reads the values of a row, in the binary form of prepared statements or as text. Pure.
#pragma once

#include <vector>

#include "skerry/sql/mysql/wire.h"

namespace skerry::sql::internal::mysql {

struct ColumnType {
  FieldType type = FieldType::kNull;
  bool is_unsigned = false;
  bool is_binary = false;
};

/// Reads the definition of a column and returns its name.
std::string_view read_column(FieldReader& fields, ColumnType& column);
std::vector<Value> read_binary_row(FieldReader& fields, std::span<const ColumnType> columns);
std::vector<Value> read_text_row(FieldReader& fields, std::span<const ColumnType> columns);

}  // namespace skerry::sql::internal::mysql
