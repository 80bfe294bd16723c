// SPDX-License-Identifier: Apache-2.0
//
// Finds the functions, files and lines of many addresses in one pass over an ELF file, and keeps nothing afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "skerry/async/internal/elf_file.h"
#include "skerry/async/internal/module_places.h"

namespace skerry::internal {

/// Returns the places of each of the sorted addresses. What the file does not tell stays empty. Calls `after_unit`
/// after each part of the work.
std::pmr::vector<SourcePlaces> find_source_places(const ElfFile& file, std::span<const std::uint64_t> addresses,
                                                  const std::function<void()>& after_unit);

}  // namespace skerry::internal
