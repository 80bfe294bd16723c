// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/adaptive_limit.h"

#include <gtest/gtest.h>

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

TEST(AdaptiveLimit, is_not_lowered_by_a_minority_of_slow_requests) {
  AdaptiveLimit limit({.target_latency = 100ms});
  AdaptiveLimit::TimePoint now;
  for (int i = 0; i < 200; ++i) {
    const AdaptiveLimit::TimePoint began = now;
    ASSERT_TRUE(limit.admit(began));
    limit.ended(began, now += i % 3 == 0 ? 9000ms : 10ms);
    ASSERT_EQ(limit.limit(), 1000U);
  }
}

TEST(AdaptiveLimit, keeps_half_of_the_limit_for_the_others_while_one_client_fills_it) {
  AdaptiveLimit limit({.target_latency = 100ms, .max_concurrency = 10});
  const auto admitted_of = [&limit](std::uint64_t client, int requests) {
    int admitted = 0;
    for (int i = 0; i < requests; ++i) admitted += limit.admit({}, client) ? 1 : 0;
    return admitted;
  };
  EXPECT_EQ(admitted_of(1, 20), 10);
  EXPECT_EQ(admitted_of(2, 3), 3);
  EXPECT_EQ(admitted_of(3, 3), 2);
  limit.ended({}, {}, 2);
  EXPECT_EQ(admitted_of(1, 1), 0);
  EXPECT_EQ(admitted_of(4, 2), 1);
}

TEST(AdaptiveLimit, grows_beyond_the_burst_with_its_use) {
  AdaptiveLimit limit({.target_latency = 100ms, .max_burst = 10});
  AdaptiveLimit::TimePoint now;
  int admitted = 0;
  for (int round = 0; round < 200; ++round) {
    const AdaptiveLimit::TimePoint began = now;
    for (admitted = 0; admitted < 300 && limit.admit(now);) ++admitted;
    now += 40ms;
    for (int i = 0; i < admitted; ++i) limit.ended(began, now);
  }
  EXPECT_EQ(admitted, 300);
}

}  // namespace
}  // namespace skerry::internal
