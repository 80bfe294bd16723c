// SPDX-License-Identifier: Apache-2.0
//
// MemoryBudget counts the memory of one query, from the stored data that it reads to its result.
#pragma once

#include <cstddef>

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
  const std::size_t max_bytes_;
  std::size_t taken_ = 0;
};

}  // namespace skerry::platform::collector
