// SPDX-License-Identifier: Apache-2.0
//
// What an allocation really takes and when the system gets it back, for the memory budget of a query.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>

// Null in a program without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* value, std::size_t size);

namespace skerry::platform::collector {

/// jemalloc rounds up to one of four sizes between two powers of two, and adds a page to a large allocation.
constexpr std::size_t allocated_bytes(std::size_t bytes) {
  constexpr std::size_t kPageBytes = 4096;
  const std::size_t step = std::max<std::size_t>(16, std::bit_floor(bytes) / 4);
  const std::size_t rounded = (bytes + step - 1) / step * step;
  return rounded >= 4 * kPageBytes ? rounded + kPageBytes : rounded;
}

/// jemalloc keeps freed pages for some seconds, and only for the threads of their arena. This returns them at once.
inline void return_freed_memory() {
  // 4096 stands for all arenas.
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
}

}  // namespace skerry::platform::collector
