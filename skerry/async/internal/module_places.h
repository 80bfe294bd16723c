// SPDX-License-Identifier: Apache-2.0
//
// Finds the functions and lines of addresses in the program or one of its libraries, for reports and profiles. It reads
// the file once for all addresses, and leaves nothing of it in memory. It does not look for debug information that is
// compressed or in another file.
#pragma once

#include <cstdint>
#include <memory_resource>
#include <span>
#include <string>
#include <vector>

#include "skerry/async/internal/code_modules.h"

namespace skerry::internal {

struct SourcePlace {
  std::pmr::string function;
  std::pmr::string file;
  std::int64_t line = 0;
};

/// The functions that were inlined at an address, innermost first, and then the one that holds them.
using SourcePlaces = std::pmr::vector<SourcePlace>;

/// Returns the places of each address; what the file does not tell stays empty. The addresses are sorted, and without
/// the module's bias. Takes no lock and allocates only from `memory`, so a signal handler may call it.
std::pmr::vector<SourcePlaces> find_module_places(const CodeModule& module, std::span<const std::uint64_t> addresses,
                                                  std::pmr::memory_resource* memory = std::pmr::new_delete_resource());

}  // namespace skerry::internal
