// SPDX-License-Identifier: Apache-2.0
//
// Allocators keep freed pages for the next allocation, and give them back only in the course of further calls. A
// process that goes quiet after a burst would therefore stay at its peak.
#pragma once

#include <chrono>
#include <cstdint>

#include "skerry/async/task.h"

namespace skerry::internal {

/// What a process has used since its start.
struct ProcessUse {
  std::chrono::microseconds processor_time{0};
  std::int64_t page_faults = 0;
};

/// Pure. Returning memory holds the allocator's locks, and a busy process would soon need the pages again. So it waits
/// for a quiet interval, and happens only if the process has done something since the last time.
class MemoryReturnRule {
 public:
  static constexpr std::chrono::seconds kInterval{1};

  /// Call it once in each interval.
  bool is_due(ProcessUse now);

 private:
  ProcessUse last_look_;
  ProcessUse last_return_;
};

/// Runs until cancelled. Not for a simulation.
Task<> keep_returning_freed_memory();

}  // namespace skerry::internal
