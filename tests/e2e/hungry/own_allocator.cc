// SPDX-License-Identifier: Apache-2.0
//
// Replaces only the two basic operators, as a program may.
#include <cstdlib>
#include <new>

// Freeing such a block with the default operator would crash.
constexpr std::size_t kHeaderBytes = 32;
void* operator new(std::size_t size) {
  auto* block = static_cast<char*>(std::malloc(size + kHeaderBytes));
  return block + kHeaderBytes;
}
void operator delete(void* memory) noexcept {
  if (memory != nullptr) std::free(static_cast<char*>(memory) - kHeaderBytes);
}
#if !defined(__clang__)
// GCC warns if this one is missing.
void operator delete(void* memory, std::size_t) noexcept { operator delete(memory); }
#endif
