// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/freed_memory.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <string>
#include <vector>

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/testing/eventually.h"

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

TEST(FreedMemory, is_returned_once_after_a_burst_and_never_during_one) {
  MemoryReturnRule rule;
  EXPECT_FALSE(rule.is_due({500ms, 9'000}));
  EXPECT_FALSE(rule.is_due({1'400ms, 20'000}));
  EXPECT_TRUE(rule.is_due({1'405ms, 20'000}));
  EXPECT_FALSE(rule.is_due({1'410ms, 20'010}));
}

TEST(FreedMemory, is_also_returned_after_work_that_needed_no_new_pages) {
  MemoryReturnRule rule;
  EXPECT_FALSE(rule.is_due({2s, 0}));
  EXPECT_TRUE(rule.is_due({2s, 0}));
}

// The sanitizers have allocators of their own.
#ifndef SKERRY_SANITIZED
std::size_t resident_mebibytes() {
  std::size_t size = 0;
  std::size_t pages = 0;
  std::ifstream("/proc/self/statm") >> size >> pages;
  return pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) >> 20U;
}

TEST(FreedMemory, a_quiet_process_shrinks) {
  const std::size_t before = resident_mebibytes();
  std::vector<std::string> blocks(20'000, std::string(4'000, 'x'));
  // What stays in between keeps the allocator from shrinking its heap.
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    if (i % 1'000 != 999) std::string().swap(blocks[i]);
  }
  ASSERT_GT(resident_mebibytes(), before + 70);
  const Result<> shrunk = Runtime({.workers = 1}).run([&] {
    return race(keep_returning_freed_memory(),
                testing::eventually([&] { return resident_mebibytes() < before + 10; }, {.poll_interval = 100ms}));
  });
  EXPECT_TRUE(shrunk.has_value()) << resident_mebibytes() << " MiB, from " << before;
}
#endif

}  // namespace
}  // namespace skerry::internal
