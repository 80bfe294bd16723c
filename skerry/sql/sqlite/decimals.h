// SPDX-License-Identifier: Apache-2.0
//
// Exact decimals on SQLite, which has no type for them: a collation that orders their text by value, and a watch for
// `numeric` columns, which round text to a 64-bit integer or a double.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/sql/value.h"

struct sqlite3;

namespace skerry::sql::internal {

/// Registers compare_decimals() as `collate decimal`.
void add_decimal_collation(sqlite3* connection);

/// While it exists, notes the columns into which a statement writes the rounded value of one of its arguments. It costs
/// nothing unless an argument has more digits than a double holds, and finds nothing if SQLite was built without the
/// pre-update hook.
class RoundingWatch {
 public:
  struct Column {
    std::string table;
    int index = 0;
    bool exceeds_integers = false;
    friend bool operator==(const Column&, const Column&) = default;
  };

  RoundingWatch(sqlite3* connection, std::span<const Value> arguments);
  ~RoundingWatch();
  RoundingWatch(const RoundingWatch&) = delete;
  RoundingWatch& operator=(const RoundingWatch&) = delete;

  const std::vector<Column>& columns() const { return columns_; }

 private:
  void look_at_row(int operation, const char* table);

  sqlite3* const connection_;
  std::vector<double> rounded_;
  std::vector<Column> columns_;
};

}  // namespace skerry::sql::internal
