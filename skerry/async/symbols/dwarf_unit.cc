// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/symbols/dwarf_unit.h"

#include <algorithm>
#include <array>

namespace skerry::internal {
namespace {

constexpr std::uint64_t kMaxAbbreviationCode = 100'000;

// The DW_FORM constants that need more than their size.
enum Form : std::uint8_t {
  kFormAddress = 0x01,
  kFormBlock2 = 0x03,
  kFormBlock4 = 0x04,
  kFormString = 0x08,
  kFormBlock = 0x09,
  kFormBlock1 = 0x0a,
  kFormSigned = 0x0d,
  kFormStringOffset = 0x0e,
  kFormUnsigned = 0x0f,
  kFormGlobalReference = 0x10,
  kFormFirstLocalReference = 0x11,
  kFormLastLocalReference = 0x15,
  kFormExpression = 0x18,
  kFormStringIndex = 0x1a,
  kFormAddressIndex = 0x1b,
  kFormLineStringOffset = 0x1f,
  kFormImplicit = 0x21,
  kFormLocationIndex = 0x22,
  kFormRangeIndex = 0x23,
  kFormStringIndex1 = 0x25,
  kFormStringIndex4 = 0x28,
  kFormAddressIndex1 = 0x29,
  kFormAddressIndex4 = 0x2c,
};
// The size of each form, or -1 if it varies (DWARF 5 section 7.5.6).
constexpr std::array<std::int8_t, 0x2d> kFormBytes{-1, 8, -1, -1, -1, 2,  4,  8,  -1, -1, -1, 1,  1,  -1, 4,
                                                   -1, 4, 1,  2,  4,  8,  -1, -1, 4,  -1, 0,  -1, -1, 4,  4,
                                                   16, 4, 8,  0,  -1, -1, 8,  1,  2,  3,  4,  1,  2,  3,  4};

// The DW_AT constants.
enum Attribute : std::uint8_t {
  kAtName = 0x03,
  kAtLineProgram = 0x10,
  kAtLow = 0x11,
  kAtHigh = 0x12,
  kAtOrigin = 0x31,
  kAtSpecification = 0x47,
  kAtRanges = 0x55,
  kAtCallFile = 0x58,
  kAtCallLine = 0x59,
  kAtLinkageName = 0x6e,
  kAtStringOffsetsBase = 0x72,
  kAtAddressesBase = 0x73,
  kAtRangeListsBase = 0x74,
};

// The DW_RLE constants.
enum class RangeKind : std::uint8_t {
  kEnd,
  kBaseIndex,
  kIndexes,
  kIndexLength,
  kOffsets,
  kBase,
  kStartEnd,
  kStartLength
};

bool is_address_index(std::uint64_t form) {
  return form == kFormAddressIndex || (form >= kFormAddressIndex1 && form <= kFormAddressIndex4);
}

}  // namespace

DwarfSections::DwarfSections(const ElfFile& file)
    : memory(file.memory()),
      info(file.section(".debug_info")),
      abbreviations(file.section(".debug_abbrev")),
      lines(file.section(".debug_line")),
      strings(file.section(".debug_str")),
      line_strings(file.section(".debug_line_str")),
      string_offsets(file.section(".debug_str_offsets")),
      addresses(file.section(".debug_addr")),
      ranges(file.section(".debug_ranges")),
      range_lists(file.section(".debug_rnglists")) {}

std::uint64_t DwarfUnit::next_after(const DwarfSections& sections, std::uint64_t offset) {
  return offset + 4 + ByteReader(sections.info, offset).read<std::uint32_t>();
}

DwarfUnit::DwarfUnit(const DwarfSections& sections, std::uint64_t offset)
    : sections_(sections), start_(offset), end_(next_after(sections, offset)) {
  ByteReader in = entries_at(offset + 4);
  version_ = in.read<std::uint16_t>();
  // Other kinds of unit hold types, or refer to other files.
  constexpr std::string_view kFullUnitOf64Bits = "\x01\x08";
  if (version_ >= 5 && in.take(2) != kFullUnitOf64Bits) return;
  read_abbreviations(ByteReader(sections.abbreviations, in.read<std::uint32_t>()));
  if (version_ < 5 && in.byte() != 8) return;
  root_ = read_entry(in);
  children_ = in;
}

void DwarfUnit::read_abbreviations(ByteReader in) {
  for (std::uint64_t code = in.uleb(); code != 0 && code <= kMaxAbbreviationCode; code = in.uleb()) {
    if (code >= abbreviations_.size()) abbreviations_.resize(code + 1);
    Abbreviation& abbreviation =
        abbreviations_[code] = {.tag = in.uleb(), .has_children = in.byte() != 0, .first = attributes_.size()};
    for (;;) {
      const std::uint64_t name = in.uleb();
      const std::uint64_t form = in.uleb();
      if (name == 0) break;
      attributes_.push_back({name, form, form == kFormImplicit ? in.sleb() : 0});
      ++abbreviation.count;
    }
  }
}

DwarfValue DwarfUnit::read_value(ByteReader& in, std::uint64_t form) const {
  if (form < kFormBytes.size() && kFormBytes[form] >= 0) {
    return {form, in.fixed(static_cast<std::size_t>(kFormBytes[form]))};
  }
  switch (form) {
    case kFormString:
      return {form, reinterpret_cast<std::uintptr_t>(in.text().data())};
    case kFormSigned:
    case kFormUnsigned:
    case kFormLastLocalReference:
    case kFormStringIndex:
    case kFormAddressIndex:
    case kFormLocationIndex:
    case kFormRangeIndex:
      return {form, in.uleb()};
    case kFormBlock:
    case kFormExpression:
      in.take(in.uleb());
      return {};
    case kFormBlock1:
    case kFormBlock2:
    case kFormBlock4:
      in.take(in.fixed(form == kFormBlock1 ? 1 : form == kFormBlock2 ? 2 : 4));
      return {};
    default:
      in = ByteReader();
      return {};
  }
}

DwarfEntry DwarfUnit::read_entry(ByteReader& in) {
  DwarfEntry entry;
  const std::uint64_t code = in.uleb();
  if (code >= abbreviations_.size()) in = ByteReader();
  if (code == 0 || code >= abbreviations_.size()) return entry;
  const Abbreviation& abbreviation = abbreviations_[code];
  entry.tag = abbreviation.tag;
  entry.has_children = abbreviation.has_children;
  for (const auto& [name, form, constant] : std::span(attributes_).subspan(abbreviation.first, abbreviation.count)) {
    const DwarfValue value = form == kFormImplicit ? DwarfValue{form, constant} : read_value(in, form);
    if (name == kAtName) entry.name = value;
    if (name == kAtLinkageName) entry.linkage_name = value;
    if (name == kAtOrigin || name == kAtSpecification) entry.origin = value;
    if (name == kAtLow) entry.low = value;
    if (name == kAtHigh) entry.high = value;
    if (name == kAtRanges) entry.ranges = value;
    if (name == kAtCallFile) entry.call_file = value;
    if (name == kAtCallLine) entry.call_line = value;
    if (name == kAtLineProgram) entry.line_program = value;
    if (name == kAtStringOffsetsBase) string_offsets_base_ = value.number;
    if (name == kAtAddressesBase) addresses_base_ = value.number;
    if (name == kAtRangeListsBase) range_lists_base_ = value.number;
  }
  return entry;
}

std::string_view DwarfUnit::text_of(DwarfValue value) const {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): read_value() has found the end of this text
  if (value.form == kFormString && value.number != 0) return reinterpret_cast<const char*>(value.number);
  if (value.form == kFormLineStringOffset) return ByteReader(sections_.line_strings, value.number).text();
  if (value.form == kFormStringIndex || (value.form >= kFormStringIndex1 && value.form <= kFormStringIndex4)) {
    value = {kFormStringOffset,
             ByteReader(sections_.string_offsets, string_offsets_base_ + (4 * value.number)).fixed(4)};
  }
  return value.form == kFormStringOffset ? ByteReader(sections_.strings, value.number).text() : std::string_view();
}

std::optional<std::uint64_t> DwarfUnit::target_of(DwarfValue value) const {
  if (value.form == kFormGlobalReference) return value.number;
  if (value.form >= kFormFirstLocalReference && value.form <= kFormLastLocalReference) return start_ + value.number;
  return std::nullopt;
}

std::uint64_t DwarfUnit::indexed_address(std::uint64_t index) const {
  return ByteReader(sections_.addresses, addresses_base_ + (8 * index)).fixed(8);
}

std::uint64_t DwarfUnit::address_of(DwarfValue value) const {
  return is_address_index(value.form) ? indexed_address(value.number) : value.number;
}

// A linker gives discarded code the address 0.
void DwarfUnit::for_each_range(const DwarfEntry& entry,
                               const std::function<void(std::uint64_t, std::uint64_t)>& visit) const {
  if (entry.ranges.form == 0) {
    const std::uint64_t low = address_of(entry.low);
    const bool is_length = entry.high.form != kFormAddress && !is_address_index(entry.high.form);
    if (low != 0) visit(low, is_length ? low + entry.high.number : address_of(entry.high));
  } else if (version_ >= 5) {
    std::uint64_t offset = entry.ranges.number;
    if (entry.ranges.form == kFormRangeIndex) {
      offset = range_lists_base_ + ByteReader(sections_.range_lists, range_lists_base_ + (4 * offset)).fixed(4);
    }
    for_each_listed_range(ByteReader(sections_.range_lists, offset), visit);
  } else {
    std::uint64_t base = address_of(root_.low);
    for (ByteReader in(sections_.ranges, entry.ranges.number); !in.empty();) {
      const auto [begin, end] = in.read<std::array<std::uint64_t, 2>>();
      if (begin == 0 && end == 0) return;
      if (begin == UINT64_MAX) {
        base = end;
      } else if (base + begin != 0) {
        visit(base + begin, base + end);
      }
    }
  }
}

void DwarfUnit::for_each_listed_range(ByteReader in,
                                      const std::function<void(std::uint64_t, std::uint64_t)>& visit) const {
  std::uint64_t base = address_of(root_.low);
  for (;;) {
    const auto kind = static_cast<RangeKind>(in.byte());
    if (kind == RangeKind::kEnd || kind > RangeKind::kStartLength) return;
    const std::uint64_t first = kind == RangeKind::kOffsets  ? in.uleb()
                                : kind < RangeKind::kOffsets ? indexed_address(in.uleb())
                                                             : in.fixed(8);
    if (kind == RangeKind::kBaseIndex || kind == RangeKind::kBase) {
      base = first;
    } else if (kind == RangeKind::kOffsets) {
      if (const std::uint64_t end = in.uleb(); base != 0) visit(base + first, base + end);
    } else {
      const std::uint64_t end = kind == RangeKind::kIndexes    ? indexed_address(in.uleb())
                                : kind == RangeKind::kStartEnd ? in.fixed(8)
                                                               : first + in.uleb();
      if (first != 0) visit(first, end);
    }
  }
}

}  // namespace skerry::internal
