// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/gate.h"

#include <gtest/gtest.h>

#include "skerry/async/go.h"
#include "skerry/async/runtime.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/async/timeout.h"

namespace skerry::internal {
namespace {

TEST(Gate, stays_open_for_running_work_and_shuts_behind_the_last_pass) {
  EXPECT_TRUE(async_test::run_on(1, []() -> Task<> {
    Gate gate;
    Gate::Pass first = gate.enter();
    const Result<> early = co_await with_timeout(std::chrono::milliseconds(1), gate.close()).result();
    EXPECT_FALSE(early);
    Gate::Pass second = gate.enter();
    EXPECT_NE(second, nullptr);
    first.reset();
    second.reset();
    co_await gate.close();
    EXPECT_EQ(gate.enter(), nullptr);
  }));
}

TEST(Gate, waits_for_tasks_on_other_workers) {
  EXPECT_TRUE(async_test::run_on(2, []() -> Task<> {
    constexpr int kTasks = 100;
    Gate gate;
    std::atomic<int> ended = 0;
    const auto work = [](Gate::Pass, std::atomic<int>* count) -> Task<> {
      co_await yield();
      ++*count;
    };
    for (int i = 0; i < kTasks; ++i) go_on(Runtime::current().worker(1), "work", work, gate.enter(), &ended);
    co_await gate.close();
    EXPECT_EQ(ended.load(), kTasks);
  }));
}

}  // namespace
}  // namespace skerry::internal
