// SPDX-License-Identifier: Apache-2.0
//
// StackTable keeps counters for each distinct stack. It takes no lock and gets its memory from the kernel, so signal
// handlers and the allocator's hooks may add to it on any thread. Stacks are never removed.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "skerry/profile/sampling/stack_sample.h"

namespace skerry::profile {

/// About 50,000 stacks. Only the part in use takes memory.
inline constexpr std::size_t kMaxStackTableBytes = std::size_t{16} << 20;

/// Returns zeroed memory that takes room only where it is written, or null.
void* map_sparse_memory(std::size_t bytes) noexcept;

class StackTable {
 public:
  struct Stack {
    std::span<const std::uintptr_t> code;
    std::string_view route;
    std::array<std::atomic<std::int64_t>, 4> counters{};
    Stack* next = nullptr;
  };

  explicit StackTable(std::size_t max_bytes = kMaxStackTableBytes) noexcept;
  ~StackTable();
  StackTable(const StackTable&) = delete;
  StackTable& operator=(const StackTable&) = delete;

  /// Once the table is full, new stacks share one entry without code. Two threads may add the same stack twice.
  Stack& find_or_add(const StackSample& sample) noexcept;
  void for_each(const std::function<void(const Stack&)>& visit) const;

 private:
  std::array<std::atomic<Stack*>, 2048> buckets_{};
  std::byte* const memory_;
  const std::size_t max_bytes_;
  std::atomic<std::size_t> used_bytes_{0};
  Stack overflow_;
};

}  // namespace skerry::profile
