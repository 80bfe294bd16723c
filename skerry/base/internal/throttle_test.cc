// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/throttle.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

TEST(Throttle, allows_the_first_call_and_then_one_an_interval) {
  Throttle throttle(10s);
  const Throttle::TimePoint start;
  EXPECT_TRUE(throttle.allows(start));
  EXPECT_FALSE(throttle.allows(start + 9s));
  EXPECT_TRUE(throttle.allows(start + 15s));
  EXPECT_FALSE(throttle.allows(start + 24s));
  EXPECT_TRUE(throttle.allows(start + 25s));
}

TEST(Throttle, allows_one_of_several_threads) {
  Throttle throttle(1s);
  std::atomic<int> allowed = 0;
  {
    std::vector<std::jthread> threads(4);
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (int second = 0; second < 1000; ++second)
          allowed += throttle.allows(Throttle::TimePoint() + second * 1s) ? 1 : 0;
      });
    }
  }
  EXPECT_EQ(allowed, 1000);
}

}  // namespace
}  // namespace skerry::internal
