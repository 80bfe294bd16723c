// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/rate_limit.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/resilience/retry_after.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using Wait = Result<std::chrono::nanoseconds>;

constexpr RateLimit::TimePoint kFirstCall{};

TEST(RateLimit, admits_calls_within_rate) {
  RateLimit limit({.calls = 10, .per = 1s});
  for (int i = 0; i < 100; ++i) EXPECT_EQ(limit.take(kFirstCall + i * 100ms), Wait(0ns));
}

TEST(RateLimit, rejects_early_call_with_retry_after) {
  RateLimit limit({.calls = 10, .per = 1s});
  ASSERT_TRUE(limit.take(kFirstCall));
  const Wait refused = limit.take(kFirstCall + 40ms);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), Code::kResourceExhausted);
  EXPECT_EQ(retry_after(refused.error()), 60ms);
  EXPECT_TRUE(limit.take(kFirstCall + 100ms)) << "the refused one took no turn";
}

TEST(RateLimit, allows_limited_burst_after_idle) {
  RateLimit limit({.calls = 10, .per = 1s, .burst = 3});
  for (const auto pause : {0s, 100s}) {
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(limit.take(kFirstCall + pause));
    EXPECT_FALSE(limit.take(kFirstCall + pause));
    EXPECT_TRUE(limit.take(kFirstCall + pause + 100ms));
    EXPECT_FALSE(limit.take(kFirstCall + pause + 100ms));
  }
}

TEST(RateLimit, queues_calls_up_to_maximum_wait) {
  RateLimit limit({.calls = 10, .per = 1s, .max_wait = 250ms});
  EXPECT_EQ(limit.take(kFirstCall), Wait(0ms));
  EXPECT_EQ(limit.take(kFirstCall), Wait(100ms));
  EXPECT_EQ(limit.take(kFirstCall), Wait(200ms));
  const Wait refused = limit.take(kFirstCall);
  ASSERT_FALSE(refused);
  EXPECT_EQ(retry_after(refused.error()), 50ms) << "then it would wait for the longest time that is allowed";
  EXPECT_EQ(limit.take(kFirstCall + 50ms), Wait(250ms));
}

TEST(RateLimit, delays_call_until_its_slot) {
  RateLimit limit({.calls = 1'000, .per = 1s, .max_wait = 1h});
  int calls = 0;
  const auto begin = std::chrono::steady_clock::now();
  const Result<> ended = Runtime({.workers = 1}).run([&]() -> Task<> {
    for (int i = 0; i < 5; ++i) {
      co_await limit([&]() -> Task<> {
        ++calls;
        co_return;
      });
    }
  });
  EXPECT_TRUE(ended);
  EXPECT_EQ(calls, 5);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, 4ms);
}

}  // namespace
}  // namespace skerry
