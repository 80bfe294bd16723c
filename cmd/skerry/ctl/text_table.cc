// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/text_table.h"

#include <algorithm>

#include "platform/operations/printable_text.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::cmd {
namespace {

constexpr std::string_view kEllipsis = "...";
constexpr std::size_t kColumnGap = 2;

// Counts the non-continuation bytes of valid UTF-8.
std::size_t character_count(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](unsigned char byte) { return (byte & 0xc0) != 0x80; }));
}

std::string cut(std::string text) {
  if (character_count(text) <= kMaxCellCharacters) return text;
  std::size_t end = 0;
  for (std::size_t kept = 0; kept < kMaxCellCharacters - kEllipsis.size(); ++kept) {
    end += utf8_sequence_bytes(std::string_view(text).substr(end));
  }
  return text.substr(0, end).append(kEllipsis);
}

}  // namespace

TextTable::TextTable(std::vector<std::string> heads) { rows_.push_back(std::move(heads)); }

void TextTable::add(std::vector<std::string> cells) {
  SKERRY_CHECK(cells.size() == rows_.front().size(), "a table row must have one cell per column");
  for (std::string& cell : cells) cell = cut(platform::one_line(cell));
  rows_.push_back(std::move(cells));
}

std::string TextTable::text() const {
  std::vector<std::size_t> widths(rows_.front().size());
  for (const auto& row : rows_) {
    for (std::size_t at = 0; at < row.size(); ++at) widths[at] = std::max(widths[at], character_count(row[at]));
  }
  std::string text;
  for (const auto& row : rows_) {
    std::string line;
    for (std::size_t at = 0; at < row.size(); ++at) {
      line += row[at];
      line.append(widths[at] - character_count(row[at]) + kColumnGap, ' ');
    }
    text.append(trim_end(line, " ")).push_back('\n');
  }
  return text;
}

}  // namespace skerry::cmd
