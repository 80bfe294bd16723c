// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/safe_memory.h"

#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>

#include "skerry/base/internal/old_glibc.h"

namespace skerry::internal {

SafeMemory::SafeMemory() noexcept : thread_(kernel_thread_id()) {}

const SafeMemory::Block* SafeMemory::block_at(std::uintptr_t start) noexcept {
  if (start == 0) return nullptr;
  for (const Block& block : blocks_) {
    if (block.start == start) return &block;
  }
  Block& block = blocks_[oldest_];
  const iovec into{block.bytes.data(), kBlockBytes};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): only the kernel follows this pointer
  const iovec from{reinterpret_cast<void*>(start), kBlockBytes};
  // Sanitizers intercept the C library's wrapper.
  if (::syscall(SYS_process_vm_readv, thread_, &into, 1UL, &from, 1UL, 0UL) != long{kBlockBytes}) return nullptr;
  block.start = start;
  oldest_ = (oldest_ + 1) % blocks_.size();
  return &block;
}

bool SafeMemory::copy(std::uintptr_t from, std::span<std::byte> into) noexcept {
  while (!into.empty()) {
    const std::size_t offset = from % kBlockBytes;
    const Block* block = block_at(from - offset);
    if (block == nullptr) return false;
    const std::size_t count = std::min(into.size(), kBlockBytes - offset);
    std::copy_n(block->bytes.data() + offset, count, into.data());
    into = into.subspan(count);
    from += count;
  }
  return true;
}

}  // namespace skerry::internal
