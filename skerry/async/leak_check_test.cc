// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/leak_check.h"

#include <gtest/gtest.h>

#include "skerry/async/channel.h"
#include "skerry/async/go.h"
#include "skerry/async/sleep.h"

namespace skerry {
namespace {

TEST(LeakCheck, returns_task_result_when_nothing_leaks) {
  EXPECT_EQ(run_without_leaks([]() -> Task<int> {
              go([]() -> Task<> { co_await yield(); });
              co_return 4;
            }),
            4);
  EXPECT_EQ(run_without_leaks([]() -> Task<> { co_await Error::aborted("no"); }).error(), Error::aborted("no"));
}

TEST(LeakCheck, names_leaked_tasks) {
  const Result<> ended = run_without_leaks([]() -> Task<> {
    go_named("forgotten", [](Channel<int> never) -> Task<> { (void)co_await never.receive(); }, Channel<int>(0));
    co_return;
  });
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code(), Code::kFailedPrecondition);
  const std::string& message = ended.error().message();
  EXPECT_TRUE(message.starts_with("1 task(s) still running after the main task ended:\n")) << message;
  EXPECT_NE(message.find("\"forgotten\""), std::string::npos) << message;
  EXPECT_NE(message.find("channel receive"), std::string::npos) << message;
}

TEST(LeakCheckDeathTest, ends_a_deadlock_with_a_report) {
  const auto run = [] { (void)run_without_leaks([]() -> Task<> { (void)co_await Channel<int>().receive(); }); };
  EXPECT_DEATH(run(), "deadlock: all 1 tasks are waiting");
}

}  // namespace
}  // namespace skerry
