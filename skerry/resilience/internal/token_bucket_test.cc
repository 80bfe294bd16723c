// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/token_bucket.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;

// Takes up to 1,000 tokens at `time` and returns how many it got.
int drain(TokenBucket& bucket, std::chrono::nanoseconds time) {
  int taken = 0;
  while (taken < 1000 && bucket.take(TokenBucket::TimePoint(time))) ++taken;
  return taken;
}

TEST(TokenBucket, allows_a_burst_then_refills_at_the_rate_up_to_the_burst) {
  TokenBucket bucket(500, 330);
  EXPECT_EQ(drain(bucket, 1s), 500);
  EXPECT_EQ(drain(bucket, 1003ms), 0);
  EXPECT_EQ(drain(bucket, 2s), 330);
  EXPECT_EQ(drain(bucket, 1h), 500);
}

TEST(TokenBucket, never_refills_at_a_rate_of_zero) {
  TokenBucket bucket(3, 0);
  EXPECT_EQ(drain(bucket, 1s), 3);
  EXPECT_EQ(drain(bucket, 1000h), 0);
}

TEST(TokenBucket, allows_nothing_with_a_burst_of_zero) {
  for (const std::uint32_t rate : {0U, 10U, UINT32_MAX}) {
    TokenBucket bucket(0, rate);
    EXPECT_EQ(drain(bucket, 1s), 0);
    EXPECT_EQ(drain(bucket, 1h), 0);
  }
}

TEST(TokenBucket, largest_burst_does_not_overflow) {
  for (const std::uint32_t rate : {0U, 1U, UINT32_MAX}) {
    TokenBucket bucket(UINT32_MAX, rate);
    EXPECT_EQ(drain(bucket, 1s), 1000);
  }
}

}  // namespace
}  // namespace skerry::internal
