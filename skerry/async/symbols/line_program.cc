// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/symbols/line_program.h"

#include <algorithm>
#include <utility>

namespace skerry::internal {
namespace {

// The DW_LNS, DW_LNE and DW_LNCT constants.
enum class LineOpcode : std::uint8_t {
  kExtended = 0,
  kCopy = 1,
  kAdvanceAddress = 2,
  kAdvanceLine = 3,
  kSetFile = 4,
  kAddConstant = 8,
  kAdvanceFixed = 9,
};
constexpr std::uint8_t kEndSequence = 1;
constexpr std::uint8_t kSetAddress = 2;
constexpr std::uint64_t kPathColumn = 1;
constexpr std::uint64_t kFolderColumn = 2;

// Turns rows into stretches of code.
struct RowSequence {
  bool add(const std::function<bool(const LineProgram::Row&, std::uint64_t)>& visit) {
    if (is_kept && previous.address != 0 && row.address > previous.address && !visit(previous, row.address))
      return false;
    // Line 0 is code that the compiler has merged from several lines.
    previous = row.line != 0 ? row : LineProgram::Row{row.address, previous.file, previous.line};
    return true;
  }

  LineProgram::Row row;
  LineProgram::Row previous;
  bool is_kept = false;
};

}  // namespace

LineProgram::LineProgram(const DwarfSections& sections, const DwarfUnit& unit)
    : folders_(sections.memory), files_(sections.memory) {
  if (unit.root().line_program.form == 0) return;
  ByteReader whole(sections.lines, unit.root().line_program.number);
  whole = ByteReader(whole.take(whole.read<std::uint32_t>()));
  const auto version = whole.read<std::uint16_t>();
  if (version >= 5) whole.take(2);
  ByteReader in(whole.take(whole.read<std::uint32_t>()));
  instruction_bytes_ = in.byte();
  in.take(version >= 4 ? 2 : 1);
  line_base_ = in.read<std::int8_t>();
  line_range_ = in.byte();
  operand_counts_ = in.take(in.byte() - 1U);
  if (line_range_ != 0) program_ = whole.rest();
  if (version >= 5) {
    read_paths(in, unit, folders_);
    read_paths(in, unit, files_);
    return;
  }
  folders_.emplace_back();
  files_.emplace_back();
  for (std::string_view name = in.text(); !name.empty(); name = in.text()) folders_.push_back({name});
  for (std::string_view name = in.text(); !name.empty(); name = in.text()) {
    files_.push_back({name, in.uleb()});
    in.uleb();
    in.uleb();
  }
}

void LineProgram::read_paths(ByteReader& in, const DwarfUnit& unit, std::pmr::vector<Path>& paths) {
  std::pmr::vector<std::pair<std::uint64_t, std::uint64_t>> columns(in.byte(), paths.get_allocator());
  for (auto& [content, form] : columns) {
    content = in.uleb();
    form = in.uleb();
  }
  const std::uint64_t count = in.uleb();
  paths.resize(std::min<std::uint64_t>(count, in.rest().size()));
  for (Path& path : paths) {
    for (const auto& [content, form] : columns) {
      const DwarfValue value = unit.read_value(in, form);
      if (content == kPathColumn) path.name = unit.text_of(value);
      if (content == kFolderColumn) path.folder = value.number;
    }
  }
}

std::pmr::string LineProgram::path_of(std::uint64_t file) const {
  std::pmr::string path(files_.get_allocator());
  if (file >= files_.size()) return path;
  const auto [name, folder] = files_[file];
  // Folder 0 is the one in which the compiler ran.
  if (!name.starts_with('/') && folder != 0 && folder < folders_.size()) path.append(folders_[folder].name) += '/';
  path += name;
  // Paths in the source tree are relative to the build directory.
  if (const std::size_t up = path.rfind("../"); up != std::string::npos) path.erase(0, up + 3);
  return path;
}

void LineProgram::for_each_row(const std::function<bool(const Row&, std::uint64_t)>& visit) const {
  const std::size_t first_special = operand_counts_.size() + 1;
  RowSequence sequence;
  Row& row = sequence.row;
  for (ByteReader in(program_); !in.empty();) {
    const std::uint8_t opcode = in.byte();
    if (opcode >= first_special) {
      row.address += (opcode - first_special) / line_range_ * instruction_bytes_;
      row.line += static_cast<std::uint64_t>(line_base_) + ((opcode - first_special) % line_range_);
      if (!sequence.add(visit)) return;
      continue;
    }
    switch (static_cast<LineOpcode>(opcode)) {
      case LineOpcode::kExtended: {
        ByteReader extended(in.take(in.uleb()));
        if (const std::uint8_t kind = extended.byte(); kind == kEndSequence) {
          if (!sequence.add(visit)) return;
          sequence = {};
        } else if (kind == kSetAddress) {
          row.address = extended.fixed(8);
          sequence.is_kept = row.address != 0 && row.address != UINT64_MAX;
        }
        break;
      }
      case LineOpcode::kCopy:
        if (!sequence.add(visit)) return;
        break;
      case LineOpcode::kAdvanceAddress:
        row.address += in.uleb() * instruction_bytes_;
        break;
      case LineOpcode::kAdvanceLine:
        row.line += in.sleb();
        break;
      case LineOpcode::kSetFile:
        row.file = in.uleb();
        break;
      case LineOpcode::kAddConstant:
        row.address += (255 - first_special) / line_range_ * instruction_bytes_;
        break;
      case LineOpcode::kAdvanceFixed:
        row.address += in.fixed(2);
        break;
      default:
        for (auto left = static_cast<std::uint8_t>(operand_counts_[opcode - 1U]); left > 0; --left) in.uleb();
    }
  }
}

}  // namespace skerry::internal
