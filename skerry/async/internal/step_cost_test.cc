// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/step_cost.h"

#include <gtest/gtest.h>

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

int steps_until(bool is_long, StepCost& cost, std::chrono::nanoseconds step) {
  int steps = 0;
  for (; cost.is_long() != is_long && steps < 10'000; ++steps) cost.add(step);
  return steps;
}

TEST(StepCost, a_new_kind_is_long_after_about_ten_milliseconds) {
  for (const auto step : {1ms, 5ms, 100ms}) {
    StepCost cost;
    EXPECT_LE(steps_until(true, cost, step) * step, std::max(10ms, step));
  }
}

TEST(StepCost, a_quick_kind_survives_a_pause_and_follows_a_change) {
  StepCost cost;
  EXPECT_EQ(steps_until(true, cost, 50us), 10'000);
  cost.add(10s);
  EXPECT_FALSE(cost.is_long());
  EXPECT_LE(steps_until(true, cost, 100ms), 4);
  EXPECT_EQ(steps_until(false, cost, 100ms), 10'000);
  EXPECT_LE(steps_until(false, cost, 20us), 2'000);
}

}  // namespace
}  // namespace skerry::internal
