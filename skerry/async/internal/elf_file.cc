// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/elf_file.h"

#include <elf.h>

#include <algorithm>

#include "skerry/base/internal/byte_reader.h"

namespace skerry::internal {

ElfFile::ElfFile(std::string_view bytes, std::pmr::memory_resource* memory) : sections_(memory) {
  const auto head = ByteReader(bytes).read<Elf64_Ehdr>();
  if (!bytes.starts_with(ELFMAG) || head.e_ident[EI_CLASS] != ELFCLASS64) return;
  machine_ = head.e_machine;
  const auto holds = [&](std::uint64_t offset, std::uint64_t size) {
    return ByteReader(bytes, offset).take(size).size() == size;
  };
  is_whole_ = head.e_phnum > 0 && holds(head.e_phoff, head.e_phnum * sizeof(Elf64_Phdr)) &&
              holds(head.e_shoff, head.e_shnum * sizeof(Elf64_Shdr));
  for (std::uint64_t i = 0; is_whole_ && i < head.e_phnum; ++i) {
    const auto segment = ByteReader(bytes, head.e_phoff + (i * sizeof(Elf64_Phdr))).read<Elf64_Phdr>();
    is_whole_ = holds(segment.p_offset, segment.p_filesz);
    if (segment.p_type == PT_INTERP && segment.p_filesz > 0)
      loader_ = ByteReader(ByteReader(bytes, segment.p_offset).take(segment.p_filesz)).text();
  }
  const auto header_of = [&](std::uint64_t index) {
    return ByteReader(bytes, head.e_shoff + (index * sizeof(Elf64_Shdr))).read<Elf64_Shdr>();
  };
  const auto bytes_of = [&](const Elf64_Shdr& header) {
    const bool is_readable = header.sh_type != SHT_NOBITS && (header.sh_flags & SHF_COMPRESSED) == 0;
    return ByteReader(bytes, header.sh_offset).take(is_readable ? header.sh_size : 0);
  };
  const std::string_view names = bytes_of(header_of(head.e_shstrndx));
  for (std::uint64_t i = 0; i < head.e_shnum; ++i) {
    const Elf64_Shdr header = header_of(i);
    sections_.push_back({ByteReader(names, header.sh_name).text(), bytes_of(header)});
  }
}

std::string_view ElfFile::section(std::string_view name) const {
  const auto found = std::ranges::find(sections_, name, &Section::name);
  return found != sections_.end() ? found->bytes : std::string_view();
}

std::pmr::vector<std::string_view> ElfFile::symbols_at(std::span<const std::uint64_t> addresses) const {
  std::pmr::vector<std::string_view> found(addresses.size(), memory());
  const bool is_stripped = section(".symtab").empty();
  const std::string_view names = section(is_stripped ? ".dynstr" : ".strtab");
  for (ByteReader in(section(is_stripped ? ".dynsym" : ".symtab")); !in.empty();) {
    const auto symbol = in.read<Elf64_Sym>();
    if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_shndx == SHN_UNDEF) continue;
    auto i = static_cast<std::size_t>(std::ranges::lower_bound(addresses, symbol.st_value) - addresses.begin());
    for (; i < addresses.size() && addresses[i] - symbol.st_value < symbol.st_size; ++i) {
      // Of aliases such as `free` and `__libc_free`, the shortest is the familiar one.
      const std::string_view name = ByteReader(names, symbol.st_name).text();
      if (found[i].empty() || name.size() < found[i].size()) found[i] = name;
    }
  }
  return found;
}

std::vector<ElfFile::Variable> ElfFile::variables() const {
  std::vector<Variable> found;
  const std::string_view names = section(".strtab");
  bool is_in_c_file = false;
  for (ByteReader in(section(".symtab")); !in.empty();) {
    const auto symbol = in.read<Elf64_Sym>();
    const auto type = ELF64_ST_TYPE(symbol.st_info);
    if (type == STT_FILE) is_in_c_file = ByteReader(names, symbol.st_name).text().ends_with(".c");
    if (type != STT_OBJECT || symbol.st_shndx >= sections_.size()) continue;
    if (is_in_c_file && ELF64_ST_BIND(symbol.st_info) == STB_LOCAL) continue;
    const std::string_view home = sections_[symbol.st_shndx].name;
    if (home == ".data" || home == ".bss")
      found.push_back({ByteReader(names, symbol.st_name).text(), symbol.st_value, symbol.st_size});
  }
  return found;
}

}  // namespace skerry::internal
