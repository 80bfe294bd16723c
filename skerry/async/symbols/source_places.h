// SPDX-License-Identifier: Apache-2.0
//
// Finds the functions, files and lines of many addresses in one pass over an ELF file, and keeps nothing afterwards.
// The library behind crash reports would keep an index of 80 MB or more, several times a small service's own memory.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "skerry/async/internal/elf_file.h"
#include "skerry/async/internal/module_places.h"

namespace skerry::internal {

/// Returns for each of the sorted addresses the functions that were inlined there, innermost first, and then the one
/// that holds them. What the file does not tell stays empty. Calls `after_unit` after each part of the work.
std::vector<std::vector<SourcePlace>> find_source_places(const ElfFile& file, std::span<const std::uint64_t> addresses,
                                                         const std::function<void()>& after_unit);

}  // namespace skerry::internal
