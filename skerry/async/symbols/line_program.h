// SPDX-License-Identifier: Apache-2.0
//
// LineProgram reads a unit's table of files and lines in .debug_line (DWARF 5 section 6.2). It accepts arbitrary bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/symbols/dwarf_unit.h"

namespace skerry::internal {

class LineProgram {
 public:
  struct Row {
    std::uint64_t address = 0;
    std::uint64_t file = 1;
    std::uint64_t line = 1;
  };

  LineProgram(const DwarfSections& sections, const DwarfUnit& unit);

  /// Empty for an unknown number.
  std::pmr::string path_of(std::uint64_t file) const;
  /// Calls visit(row, end) for each stretch of code, except for what the linker has discarded, until it returns false.
  void for_each_row(const std::function<bool(const Row&, std::uint64_t)>& visit) const;

 private:
  struct Path {
    std::string_view name;
    std::uint64_t folder = 0;
  };
  static void read_paths(ByteReader& in, const DwarfUnit& unit, std::pmr::vector<Path>& paths);

  std::uint8_t instruction_bytes_ = 1;
  std::int8_t line_base_ = 0;
  std::uint8_t line_range_ = 0;
  /// For each standard opcode, starting at 1.
  std::string_view operand_counts_;
  std::pmr::vector<Path> folders_;
  std::pmr::vector<Path> files_;
  std::string_view program_;
};

}  // namespace skerry::internal
