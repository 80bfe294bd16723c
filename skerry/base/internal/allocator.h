// SPDX-License-Identifier: Apache-2.0
//
// Calls to whichever allocator the program has.
#pragma once

#include <malloc.h>

#include <cstddef>

// Null in a program without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* value, std::size_t size);

namespace skerry::internal {

/// Blocks. Gives the free pages of the C library's allocator, and of jemalloc if it is linked, back to the system.
inline void return_freed_memory() {
  // 4096 stands for all arenas.
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
  ::malloc_trim(0);
}

}  // namespace skerry::internal
