// SPDX-License-Identifier: Apache-2.0
//
// SafeMemory reads this process's memory at addresses that may be invalid. The kernel does the copying, so a read never
// faults. It takes no lock and does not allocate, so any number of threads may use one each in a signal handler.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace skerry::internal {

/// Remembers the last few blocks that it has read, so use a new object for each look at memory that changes.
class SafeMemory {
 public:
  SafeMemory() noexcept;

  /// Returns false if any of the bytes is unreadable. May change errno.
  bool copy(std::uintptr_t from, std::span<std::byte> into) noexcept;
  /// Returns zeros if the memory is unreadable.
  template <class T = std::uintptr_t>
  T read(std::uintptr_t from) noexcept {
    T value{};
    return copy(from, std::as_writable_bytes(std::span(&value, 1))) ? value : T{};
  }

 private:
  /// An aligned block lies within one page, so it is readable as a whole or not at all.
  static constexpr std::size_t kBlockBytes = 1024;
  struct Block {
    std::uintptr_t start = 0;
    std::array<std::byte, kBlockBytes> bytes;
  };
  const Block* block_at(std::uintptr_t start) noexcept;

  const pid_t thread_;
  std::array<Block, 3> blocks_;
  std::size_t oldest_ = 0;
};

}  // namespace skerry::internal
