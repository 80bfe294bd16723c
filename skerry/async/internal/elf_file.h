// SPDX-License-Identifier: Apache-2.0
//
// ElfFile finds the loader, sections and symbols in the bytes of a 64-bit ELF file. It accepts arbitrary bytes.
#pragma once

#include <cstdint>
#include <memory_resource>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace skerry::internal {

class ElfFile {
 public:
  /// `bytes` must outlive this object and the views that it returns. Whatever reads its symbols and debug
  /// information allocates only from `memory`.
  explicit ElfFile(std::string_view bytes, std::pmr::memory_resource* memory = std::pmr::new_delete_resource());

  std::pmr::memory_resource* memory() const { return sections_.get_allocator().resource(); }

  /// The header's e_machine, such as EM_X86_64. Zero unless the bytes start with the header of a 64-bit file.
  std::uint16_t machine() const { return machine_; }
  /// Whether it has segments, and they and its tables lie within the bytes.
  bool is_whole() const { return is_whole_; }
  /// The path of the dynamic loader. A static program has none.
  std::optional<std::string_view> loader() const { return loader_; }

  /// Empty if the section is missing or compressed.
  std::string_view section(std::string_view name) const;
  /// Returns the mangled name of the function at each of the sorted addresses, or an empty one.
  std::pmr::vector<std::string_view> symbols_at(std::span<const std::uint64_t> addresses) const;

  struct Variable {
    std::string_view name;
    std::uint64_t address;
    std::uint64_t size;
  };
  /// Those in .data and .bss, without the static ones of C files.
  std::vector<Variable> variables() const;

 private:
  struct Section {
    std::string_view name;
    std::string_view bytes;
  };
  std::pmr::vector<Section> sections_;
  std::uint16_t machine_ = 0;
  bool is_whole_ = false;
  std::optional<std::string_view> loader_;
};

}  // namespace skerry::internal
