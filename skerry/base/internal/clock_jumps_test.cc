// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/clock_jumps.h"

#include <gtest/gtest.h>

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

class RetentionClockTest : public ::testing::Test {
 protected:
  RetentionClockTest() { skerry::internal::set_thread_clock(&clock_); }
  ~RetentionClockTest() override { skerry::internal::set_thread_clock(nullptr); }

  void pass(std::chrono::nanoseconds time) {
    clock_.system += time;
    clock_.steady += time;
  }

  skerry::internal::SimulatedClock clock_{steady_now(), system_now()};
};

TEST_F(RetentionClockTest, follows_a_jump_ahead_only_if_it_lasts) {
  RetentionClock retention;
  pass(100h);
  EXPECT_EQ(retention.read(), system_now());
  clock_.system += 72h;
  EXPECT_EQ(retention.read(), system_now() - 72h);
  pass(59min);
  EXPECT_EQ(retention.read(), system_now() - 72h);
  clock_.system -= 72h;
  EXPECT_EQ(retention.read(), system_now());

  clock_.system += 72h;
  EXPECT_EQ(retention.read(), system_now() - 72h);
  pass(kClockProbation);
  EXPECT_EQ(retention.read(), system_now());
  clock_.system -= 500h;
  EXPECT_EQ(retention.read(), system_now());
}

TEST_F(RetentionClockTest, doubts_a_start_at_which_everything_has_expired) {
  RetentionClock retention;
  retention.resume(system_now() - 47h, 48h);
  EXPECT_EQ(retention.read(), system_now());
  retention.resume(system_now() - 49h, 48h);
  EXPECT_EQ(retention.read(), system_now() - 49h);
  pass(kClockProbation);
  EXPECT_EQ(retention.read(), system_now());
}

}  // namespace
}  // namespace skerry::internal
