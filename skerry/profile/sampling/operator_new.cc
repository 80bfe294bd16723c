// SPDX-License-Identifier: Apache-2.0
//
// The operators new and delete, as the standard describes the default ones. Those in a shared library would call malloc
// where the linker cannot wrap it (malloc_hooks.cc). These are weak, so a program's or a sanitizer's own come first.
#include <algorithm>
#include <cstdlib>
#include <new>  // tidy: allow(new) it declares the operators

/// The link names this symbol, so that it takes this file.
extern "C" const char skerry_operator_new = 0;

// GCC's sanitizers are shared libraries, whose operators these would hide.
#if !defined(SKERRY_SANITIZED)

namespace {

void* allocate_aligned(std::size_t size, std::size_t alignment) {
  void* memory = nullptr;
  return ::posix_memalign(&memory, std::max(alignment, sizeof(void*)), size) == 0 ? memory : nullptr;
}

[[gnu::noinline, gnu::cold]] void* allocate_after_failure(std::size_t size, std::size_t alignment) {
  for (;;) {
    // malloc(0) may return null.
    if (void* memory = allocate_aligned(std::max<std::size_t>(size, 1), alignment)) return memory;
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();  // tidy: allow(throw) the standard requires it
    handler();
  }
}

template <class Allocate>
void* null_on_failure(Allocate allocate) noexcept {
  try {
    return allocate();
  } catch (...) {
    return nullptr;
  }
}

}  // namespace

using std::align_val_t;
using std::nothrow_t;
using std::size_t;

[[gnu::weak]] void* operator new(size_t size) {
  void* memory = std::malloc(size);
  return memory != nullptr ? memory : allocate_after_failure(size, __STDCPP_DEFAULT_NEW_ALIGNMENT__);
}
[[gnu::weak]] void* operator new(size_t size, align_val_t alignment) {
  void* memory = allocate_aligned(size, static_cast<size_t>(alignment));
  return memory != nullptr ? memory : allocate_after_failure(size, static_cast<size_t>(alignment));
}
[[gnu::weak]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::weak]] void operator delete(void* memory, align_val_t) noexcept { std::free(memory); }

// The others call these four, which may be the program's. An allocator's shared library has its own of each.
[[gnu::weak]] void* operator new[](size_t size) { return operator new(size); }
[[gnu::weak]] void* operator new[](size_t size, align_val_t alignment) { return operator new(size, alignment); }
[[gnu::weak]] void* operator new(size_t size, const nothrow_t&) noexcept {
  return null_on_failure([=] { return operator new(size); });
}
[[gnu::weak]] void* operator new[](size_t size, const nothrow_t&) noexcept {
  return null_on_failure([=] { return operator new[](size); });
}
[[gnu::weak]] void* operator new(size_t size, align_val_t alignment, const nothrow_t&) noexcept {
  return null_on_failure([=] { return operator new(size, alignment); });
}
[[gnu::weak]] void* operator new[](size_t size, align_val_t alignment, const nothrow_t&) noexcept {
  return null_on_failure([=] { return operator new[](size, alignment); });
}
[[gnu::weak]] void operator delete(void* memory, size_t) noexcept { operator delete(memory); }
[[gnu::weak]] void operator delete(void* memory, const nothrow_t&) noexcept { operator delete(memory); }
[[gnu::weak]] void operator delete[](void* memory) noexcept { operator delete(memory); }
[[gnu::weak]] void operator delete[](void* memory, size_t) noexcept { operator delete[](memory); }
[[gnu::weak]] void operator delete[](void* memory, const nothrow_t&) noexcept { operator delete[](memory); }
[[gnu::weak]] void operator delete(void* memory, size_t, align_val_t to) noexcept { operator delete(memory, to); }
[[gnu::weak]] void operator delete(void* memory, align_val_t to, const nothrow_t&) noexcept {
  operator delete(memory, to);
}
[[gnu::weak]] void operator delete[](void* memory, align_val_t to) noexcept { operator delete(memory, to); }
[[gnu::weak]] void operator delete[](void* memory, size_t, align_val_t to) noexcept { operator delete[](memory, to); }
[[gnu::weak]] void operator delete[](void* memory, align_val_t to, const nothrow_t&) noexcept {
  operator delete[](memory, to);
}

#endif
