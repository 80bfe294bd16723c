// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/freed_memory.h"

#include <sys/resource.h>

#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/base/internal/allocator.h"

namespace skerry::internal {
namespace {

// In one interval.
constexpr std::chrono::milliseconds kMaxQuietProcessorTime{20};
// Growth shows as page faults: these are a megabyte. Freeing shows only as processor time.
constexpr std::int64_t kFaultsWorthReturning = 256;
constexpr std::chrono::seconds kProcessorTimeWorthReturning{1};

ProcessUse read_process_use() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return {std::chrono::seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
              std::chrono::microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec),
          usage.ru_minflt};
}

}  // namespace

bool MemoryReturnRule::is_due(ProcessUse now) {
  if (now.processor_time - std::exchange(last_look_, now).processor_time > kMaxQuietProcessorTime) return false;
  if (now.page_faults - last_return_.page_faults < kFaultsWorthReturning &&
      now.processor_time - last_return_.processor_time < kProcessorTimeWorthReturning) {
    return false;
  }
  last_return_ = now;
  return true;
}

Task<> keep_returning_freed_memory() {
  for (MemoryReturnRule rule;;) {
    co_await pause_between_rounds(MemoryReturnRule::kInterval);
    // This fails only while the blocking pool is full, and that work makes it due again.
    if (rule.is_due(read_process_use())) (void)co_await blocking(return_freed_memory).result();
  }
}

}  // namespace skerry::internal
