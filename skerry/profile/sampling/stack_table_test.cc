// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/sampling/stack_table.h"

#include <gtest/gtest.h>

#include <thread>

namespace skerry::profile {
namespace {

TEST(StackTable, loses_no_count_of_concurrent_threads_when_it_is_full) {
  StackTable table(8192);
  const auto add = [&] {
    StackSample sample(ucontext_t{});
    sample.depth = 1;
    for (std::uintptr_t i = 0; i < 10'000; ++i) {
      sample.code[0] = i % 500;
      ++table.find_or_add(sample).counters[0];
    }
  };
  {
    const std::array threads{std::jthread(add), std::jthread(add), std::jthread(add)};
  }
  std::int64_t named = 0;
  std::int64_t others = 0;
  table.for_each([&](const StackTable::Stack& stack) { (stack.code.empty() ? others : named) += stack.counters[0]; });
  EXPECT_GT(named, 0);
  EXPECT_GT(others, 0);
  EXPECT_EQ(named + others, 30'000);
}

TEST(StackSample, ends_at_registers_that_point_nowhere) {
  ucontext_t context{};
  ::getcontext(&context);
  EXPECT_GT(StackSample(context).depth, 3);
#if defined(__x86_64__)
  context.uc_mcontext.gregs[REG_RSP] = context.uc_mcontext.gregs[REG_RBP] = 0x1000;
#else
  context.uc_mcontext.sp = context.uc_mcontext.regs[29] = 0x1000;
#endif
  EXPECT_EQ(StackSample(context).depth, 1);
}

}  // namespace
}  // namespace skerry::profile
