// SPDX-License-Identifier: Apache-2.0
//
// Formatting for terminal output: tables with fitted columns, timestamps, and arbitrary bytes. The functions are pure.
//
//   TextTable table({"TOPIC", "GROUP", "LETTERS"});
//   table.add({"shop.orders", "payment", "3"});
//   fmt::print("{}", table.text());
//
//   TOPIC        GROUP    LETTERS
//   shop.orders  payment  3
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::cmd {

/// Maximum characters per cell; longer text is truncated with "...".
inline constexpr std::size_t kMaxCellCharacters = 100;
/// Maximum number of bytes that escaped_bytes shows.
inline constexpr std::size_t kMaxEscapedBytes = 4'096;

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

/// Sanitizes text into one terminal-safe line, like a table cell.
std::string one_line(std::string_view text);

/// "2026-01-02T03:04:05.678Z".
std::string time_text(std::chrono::sys_time<std::chrono::milliseconds> time);

/// Escapes as \n, \t, \\ or \xNN, keeping other printable ASCII. After kMaxEscapedBytes, shows the omitted count.
std::string escaped_bytes(std::string_view bytes);

/// True for UTF-8 with no control characters except tab and line breaks, which is safe to print or put in JSON.
bool is_plain_text(std::string_view bytes);

}  // namespace skerry::cmd
