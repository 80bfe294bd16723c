// SPDX-License-Identifier: Apache-2.0
//
// The linker's option --wrap sends the program's calls of malloc and its like here. They go on to whichever allocator
// the program has, so nothing is replaced. The functions are weak, so a program may wrap them itself.
#include <cstddef>

#include "skerry/profile/sampling/heap_sampler.h"

extern "C" {
void* __real_malloc(std::size_t size);
void* __real_calloc(std::size_t count, std::size_t size);
void* __real_realloc(void* memory, std::size_t size);
void* __real_aligned_alloc(std::size_t alignment, std::size_t size);
int __real_posix_memalign(void** memory, std::size_t alignment, std::size_t size);
void __real_free(void* memory);
}

namespace skerry::profile {
namespace {

// Before the program's own static objects, which may fill the heap.
[[gnu::constructor(101)]] void start_before_main() { start_heap_sampler(); }

// The rare paths are functions of their own, so that the usual ones save no registers.
template <auto kAllocate, class... Arguments>
[[gnu::noinline, gnu::cold]] void* allocate_sample(const void* caller, std::size_t size, Arguments... arguments) {
  void* memory = kAllocate(arguments...);
  sample_allocation(memory, size, caller);
  return memory;
}

[[gnu::noinline]] void free_sample(void* memory) {
  forget_allocation(memory);
  __real_free(memory);
}

}  // namespace

extern "C" {

/// The link names this symbol, so that it takes this file.
extern const char skerry_malloc_hooks = 0;

[[gnu::weak]] void* __wrap_malloc(std::size_t size) {
  if (!is_sample_due(size)) return __real_malloc(size);
  return allocate_sample<__real_malloc>(__builtin_return_address(0), size, size);
}

[[gnu::weak]] void* __wrap_calloc(std::size_t count, std::size_t size) {
  if (!is_sample_due(count * size)) return __real_calloc(count, size);
  return allocate_sample<__real_calloc>(__builtin_return_address(0), count * size, count, size);
}

[[gnu::weak]] void* __wrap_realloc(void* memory, std::size_t size) {
  if (may_be_sampled(memory)) forget_allocation(memory);
  if (!is_sample_due(size)) return __real_realloc(memory, size);
  return allocate_sample<__real_realloc>(__builtin_return_address(0), size, memory, size);
}

[[gnu::weak]] void* __wrap_aligned_alloc(std::size_t alignment, std::size_t size) {
  if (!is_sample_due(size)) return __real_aligned_alloc(alignment, size);
  return allocate_sample<__real_aligned_alloc>(__builtin_return_address(0), size, alignment, size);
}

[[gnu::weak]] int __wrap_posix_memalign(void** memory, std::size_t alignment, std::size_t size) {
  const int error = __real_posix_memalign(memory, alignment, size);
  if (is_sample_due(size)) sample_allocation(error == 0 ? *memory : nullptr, size, __builtin_return_address(0));
  return error;
}

[[gnu::weak]] void __wrap_free(void* memory) {
  if (may_be_sampled(memory)) return free_sample(memory);
  __real_free(memory);
}

}  // extern "C"

}  // namespace skerry::profile
