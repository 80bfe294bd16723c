// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/freed_memory.h"

#include <malloc.h>
#include <sys/resource.h>

#include <cstddef>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"

// Null in a program without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* value, std::size_t size);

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

void return_freed_memory() {
  // 4096 stands for all arenas.
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
  ::malloc_trim(0);
}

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
