// SPDX-License-Identifier: Apache-2.0
//
// DwarfUnit reads the entries of one compilation unit in .debug_info (DWARF 2 to 5, in the 32-bit format), as far as
// reports and profiles need them: names, address ranges and call sites. It accepts arbitrary bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/async/internal/elf_file.h"
#include "skerry/base/internal/byte_reader.h"

namespace skerry::internal {

struct DwarfSections {
  explicit DwarfSections(const ElfFile& file);

  std::pmr::memory_resource* memory;
  std::string_view info;
  std::string_view abbreviations;
  std::string_view lines;
  std::string_view strings;
  std::string_view line_strings;
  std::string_view string_offsets;
  std::string_view addresses;
  std::string_view ranges;
  std::string_view range_lists;
};

/// An attribute as it is stored. The form is 0 if the entry lacks it.
struct DwarfValue {
  std::uint64_t form = 0;
  std::uint64_t number = 0;
};

struct DwarfEntry {
  static constexpr std::uint64_t kInlinedCall = 0x1d;
  static constexpr std::uint64_t kFunction = 0x2e;

  /// 0 ends a list of children.
  std::uint64_t tag = 0;
  bool has_children = false;
  DwarfValue name, linkage_name, origin, low, high, ranges, call_file, call_line, line_program;
};

class DwarfUnit {
 public:
  /// The offset in .debug_info of the unit after the one at `offset`.
  static std::uint64_t next_after(const DwarfSections& sections, std::uint64_t offset);
  /// `sections` must outlive the unit.
  DwarfUnit(const DwarfSections& sections, std::uint64_t offset);

  const DwarfEntry& root() const { return root_; }
  /// The entries after the root.
  ByteReader children() const { return children_; }
  /// The entries from this offset in .debug_info.
  ByteReader entries_at(std::uint64_t offset) const { return ByteReader(sections_.info.substr(0, end_), offset); }
  /// Empties `in` if the entry is unreadable.
  DwarfEntry read_entry(ByteReader& in);
  DwarfValue read_value(ByteReader& in, std::uint64_t form) const;

  std::string_view text_of(DwarfValue value) const;
  /// The offset in .debug_info of the entry that the value refers to.
  std::optional<std::uint64_t> target_of(DwarfValue value) const;
  /// Calls visit(begin, end) for the entry's code, except for what the linker has discarded.
  void for_each_range(const DwarfEntry& entry, const std::function<void(std::uint64_t, std::uint64_t)>& visit) const;

 private:
  struct AttributeForm {
    std::uint64_t name;
    std::uint64_t form;
    std::uint64_t constant;
  };
  struct Abbreviation {
    std::uint64_t tag = 0;
    bool has_children = false;
    /// Its part of attributes_.
    std::size_t first = 0;
    std::size_t count = 0;
  };

  void read_abbreviations(ByteReader in);
  std::uint64_t indexed_address(std::uint64_t index) const;
  std::uint64_t address_of(DwarfValue value) const;
  void for_each_listed_range(ByteReader in, const std::function<void(std::uint64_t, std::uint64_t)>& visit) const;

  const DwarfSections& sections_;
  const std::uint64_t start_;
  const std::uint64_t end_;
  std::uint16_t version_ = 0;
  /// By their codes.
  std::pmr::vector<Abbreviation> abbreviations_{sections_.memory};
  std::pmr::vector<AttributeForm> attributes_{sections_.memory};
  std::uint64_t string_offsets_base_ = 0;
  std::uint64_t addresses_base_ = 0;
  std::uint64_t range_lists_base_ = 0;
  DwarfEntry root_;
  ByteReader children_;
};

}  // namespace skerry::internal
