// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/symbols/source_places.h"

#include <algorithm>
#include <array>
#include <map>

#include "skerry/async/internal/symbol_name.h"
#include "skerry/async/symbols/dwarf_unit.h"
#include "skerry/async/symbols/line_program.h"

namespace skerry::internal {
namespace {

// From a call to the function, and from that to its declaration.
constexpr int kMaxOriginSteps = 4;
constexpr std::size_t kMaxInlinedCalls = 64;

class PlaceFinder {
 public:
  PlaceFinder(const ElfFile& file, std::span<const std::uint64_t> addresses)
      : sections_(file), addresses_(addresses), owners_(addresses.size(), kNoOwner, file.memory()) {
    for (const std::string_view symbol : file.symbols_at(addresses)) {
      places_.emplace_back().push_back(place_of_symbol(symbol));
    }
  }

  std::pmr::vector<SourcePlaces> find(const std::function<void()>& after_unit) && {
    for (std::uint64_t at = 0; at < sections_.info.size(); at = DwarfUnit::next_after(sections_, at)) {
      unit_offsets_.push_back(at);
      after_unit();
    }
    for (const std::uint64_t offset : unit_offsets_) {
      DwarfUnit unit(sections_, offset);
      if (const std::size_t count = claim_addresses(unit, offset); count > 0) {
        const LineProgram lines(sections_, unit);
        add_inlined_calls(unit, offset, lines, count);
        add_lines(offset, lines, count);
        other_units_.clear();
      }
      after_unit();
    }
    for (SourcePlaces& places : places_) std::ranges::reverse(places);
    return std::move(places_);
  }

 private:
  static constexpr std::uint64_t kNoOwner = UINT64_MAX;

  SourcePlace place_in(std::string_view function) const {
    return {std::pmr::string(function, sections_.memory), std::pmr::string(sections_.memory)};
  }

  SourcePlace place_of_symbol(std::string_view symbol) const {
    if (symbol.starts_with("_Znw") || symbol.starts_with("_Zna")) return place_in("operator new");
    if (symbol.starts_with("_Zdl") || symbol.starts_with("_Zda")) return place_in("operator delete");
    std::array<char, kMaxSymbolName> buffer{};
    return place_in(readable_symbol(symbol, buffer));
  }

  template <class Visit>
  void for_each_address(std::uint64_t begin, std::uint64_t end, Visit visit) const {
    auto i = static_cast<std::size_t>(std::ranges::lower_bound(addresses_, begin) - addresses_.begin());
    for (; i < addresses_.size() && addresses_[i] < end; ++i) visit(i);
  }

  template <class Visit>
  void for_each_address_of(const DwarfUnit& unit, const DwarfEntry& entry, Visit visit) const {
    const auto in_range = [&](std::uint64_t begin, std::uint64_t end) { for_each_address(begin, end, visit); };
    // A std::function allocates nothing for a reference.
    unit.for_each_range(entry, std::cref(in_range));
  }

  // Several units may describe the one copy of an inline function that the linker has kept. The first one counts.
  std::size_t claim_addresses(const DwarfUnit& unit, std::uint64_t offset) {
    std::size_t count = 0;
    for_each_address_of(unit, unit.root(), [&](std::size_t i) {
      if (owners_[i] != kNoOwner) return;
      owners_[i] = offset;
      ++count;
    });
    return count;
  }

  SourcePlace place_of_call(DwarfUnit* unit, DwarfEntry entry) {
    for (int i = 0; i < kMaxOriginSteps; ++i) {
      if (entry.linkage_name.form != 0) return place_of_symbol(unit->text_of(entry.linkage_name));
      if (const std::string_view name = unit->text_of(entry.name); !name.empty()) {
        return place_in(name.starts_with("operator") ? name : name.substr(0, name.find('<', 1)));
      }
      const std::optional<std::uint64_t> target = unit->target_of(entry.origin);
      if (!target) break;
      // After link-time optimisation, the target may be in any unit.
      const std::uint64_t offset = *std::prev(std::ranges::upper_bound(unit_offsets_, *target));
      unit = &other_units_.try_emplace(offset, sections_, offset).first->second;
      ByteReader in = unit->entries_at(*target);
      entry = unit->read_entry(in);
    }
    return place_in("");
  }

  // Entries come in preorder, so each call lies within the function that was added before it.
  void add_inlined_calls(DwarfUnit& unit, std::uint64_t offset, const LineProgram& lines, std::size_t left) {
    std::int64_t depth = 0;
    std::optional<std::int64_t> wanted_function_depth;
    for (ByteReader in = unit.children(); !in.empty() && (left > 0 || wanted_function_depth);) {
      const DwarfEntry entry = unit.read_entry(in);
      if (entry.tag != 0 && wanted_function_depth >= depth) wanted_function_depth.reset();
      if (entry.tag == DwarfEntry::kFunction && !wanted_function_depth) {
        for_each_address_of(unit, entry, [&](std::size_t i) {
          if (owners_[i] != offset || left == 0) return;
          wanted_function_depth = depth;
          --left;
        });
      } else if (entry.tag == DwarfEntry::kInlinedCall && wanted_function_depth) {
        for_each_address_of(unit, entry, [&](std::size_t i) {
          if (owners_[i] != offset || places_[i].size() > kMaxInlinedCalls) return;
          places_[i].back().file = lines.path_of(entry.call_file.number);
          places_[i].back().line = static_cast<std::int64_t>(entry.call_line.number);
          places_[i].push_back(place_of_call(&unit, entry));
        });
      }
      depth += entry.tag == 0 ? -1 : entry.has_children ? 1 : 0;
    }
  }

  void add_lines(std::uint64_t offset, const LineProgram& lines, std::size_t left) {
    // No address lies in this stretch, which spares most rows the search.
    std::uint64_t clear_from = 0;
    std::uint64_t clear_to = 0;
    const auto add_row = [&](const LineProgram::Row& row, std::uint64_t end) {
      if (row.address >= clear_from && end <= clear_to) return true;
      for_each_address(row.address, end, [&](std::size_t i) {
        if (owners_[i] != offset || left == 0) return;
        --left;
        places_[i].back().file = lines.path_of(row.file);
        places_[i].back().line = static_cast<std::int64_t>(row.line);
      });
      const auto next = std::ranges::lower_bound(addresses_, end);
      clear_from = end;
      clear_to = next != addresses_.end() ? *next : UINT64_MAX;
      return left > 0;
    };
    lines.for_each_row(std::cref(add_row));
  }

  const DwarfSections sections_;
  const std::span<const std::uint64_t> addresses_;
  /// For each address, the offset of its unit, and its places with the outermost first.
  std::pmr::vector<std::uint64_t> owners_;
  std::pmr::vector<SourcePlaces> places_{sections_.memory};
  std::pmr::vector<std::uint64_t> unit_offsets_{sections_.memory};
  std::pmr::map<std::uint64_t, DwarfUnit> other_units_{sections_.memory};
};

}  // namespace

std::pmr::vector<SourcePlaces> find_source_places(const ElfFile& file, std::span<const std::uint64_t> addresses,
                                                  const std::function<void()>& after_unit) {
  return PlaceFinder(file, addresses).find(after_unit);
}

}  // namespace skerry::internal
