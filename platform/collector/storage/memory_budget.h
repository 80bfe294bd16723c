// SPDX-License-Identifier: Apache-2.0
//
// MemoryBudget counts the memory of one query, from the stored data that it reads to its result.
#pragma once

#include <cstddef>
#include <utility>

#include "platform/collector/storage/allocation.h"
#include "skerry/base/internal/allocator.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// Not thread-safe.
class MemoryBudget {
 public:
  explicit MemoryBudget(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  /// Returns false, and takes nothing, if less is left.
  [[nodiscard]] bool take(std::size_t bytes) {
    if (bytes > left()) return false;
    taken_ += bytes;
    // Or a large query would come on top of what the previous ones have left behind.
    if (taken_ >= kLargeBytes && !std::exchange(is_large_, true)) skerry::internal::return_freed_memory();
    return true;
  }
  void give_back(std::size_t bytes) { taken_ -= bytes; }
  std::size_t left() const { return max_bytes_ - taken_; }

  Error exceeded() const {
    return Error::resource_exhausted(
        "the query needs more than {} MiB of memory; select fewer series, a shorter range or a longer step, or raise "
        "telemetry.queries.max_memory",
        max_bytes_ >> 20);
  }

 private:
  static constexpr std::size_t kLargeBytes = 32 * 1024 * 1024;

  const std::size_t max_bytes_;
  std::size_t taken_ = 0;
  bool is_large_ = false;
};

}  // namespace skerry::platform::collector
