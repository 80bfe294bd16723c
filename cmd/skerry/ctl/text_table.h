// SPDX-License-Identifier: Apache-2.0
//
// Formatting for terminal output: tables with fitted columns.
//
//   TextTable table({"TOPIC", "GROUP", "LETTERS"});
//   table.add({"shop.orders", "payment", "3"});
//   fmt::print("{}", table.text());
//
//   TOPIC        GROUP    LETTERS
//   shop.orders  payment  3
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace skerry::cmd {

/// Maximum characters per cell; longer text is truncated with "...".
inline constexpr std::size_t kMaxCellCharacters = 100;

class TextTable {
 public:
  explicit TextTable(std::vector<std::string> heads);

  /// Precondition: one cell per column. Control characters, which could affect the terminal, are shown as '?', and
  /// invalid UTF-8 as U+FFFD.
  void add(std::vector<std::string> cells);
  bool empty() const { return rows_.size() == 1; }
  /// Returns a header line and one line per row, with two spaces between columns.
  std::string text() const;

 private:
  std::vector<std::vector<std::string>> rows_;  // header row first
};

}  // namespace skerry::cmd
