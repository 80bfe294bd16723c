// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/clock.h"

#include <gtest/gtest.h>

#include <thread>

namespace skerry {
namespace {

using std::chrono::steady_clock;
using std::chrono::system_clock;

TEST(Clock, returns_system_time) {
  const auto steady = steady_clock::now();
  const auto system = system_clock::now();
  const auto now = steady_now();
  EXPECT_GE(now, steady);
  EXPECT_LE(now, steady_clock::now());
  EXPECT_GE(system_now() - system, -std::chrono::hours(1));
}

TEST(Clock, override_affects_only_its_own_thread) {
  internal::SimulatedClock clock{.steady = steady_clock::time_point(std::chrono::seconds(5)),
                                 .system = system_clock::time_point(std::chrono::seconds(9))};
  EXPECT_EQ(internal::set_thread_clock(&clock), nullptr);
  EXPECT_EQ(steady_now().time_since_epoch(), std::chrono::seconds(5));
  EXPECT_EQ(system_now().time_since_epoch(), std::chrono::seconds(9));
  clock.steady += std::chrono::seconds(1);
  EXPECT_EQ(steady_now().time_since_epoch(), std::chrono::seconds(6));
  system_clock::time_point elsewhere;
  std::thread([&] { elsewhere = system_now(); }).join();
  EXPECT_GT(elsewhere, clock.system);
  EXPECT_EQ(internal::set_thread_clock(nullptr), &clock);
  EXPECT_GT(system_now(), clock.system);
}

}  // namespace
}  // namespace skerry
