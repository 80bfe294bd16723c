// SPDX-License-Identifier: Apache-2.0
//
// The program and its shared libraries, as a table that a signal handler can search. The dynamic loader's own list is
// behind a lock, which the interrupted code may hold.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "skerry/async/internal/safe_memory.h"

namespace skerry::internal {

/// Code in further libraries ends a stack.
inline constexpr std::size_t kMaxCodeModules = 512;

struct CodeModule {
  std::uintptr_t start = 0;
  std::uintptr_t end = 0;
  /// The difference between addresses in memory and those in the file.
  std::uintptr_t bias = 0;
  /// The address of the section .eh_frame_hdr, and its first bytes. They tell a library from one that replaced it.
  std::uintptr_t unwind_index = 0;
  std::array<char, 20> fingerprint{};
  /// Empty for the program itself. Never freed.
  const char* path = "";
};

/// Adds the libraries that were loaded since the last call. Thread-safe. It takes the loader's lock, but does not
/// allocate.
void find_code_modules();

/// Returns null for an address in no known module. The module may have been unloaded. Safe in a signal handler.
const CodeModule* code_module_at(std::uintptr_t address) noexcept;
bool is_still_loaded(const CodeModule& module, SafeMemory& memory) noexcept;

}  // namespace skerry::internal
