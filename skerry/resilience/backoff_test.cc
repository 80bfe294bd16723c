// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/backoff.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, grows_to_maximum_and_resets_on_success) {
  Backoff backoff({.first = 20ms, .max = 100ms});
  for (const auto expected : {20ms, 40ms, 80ms, 100ms, 100ms}) EXPECT_EQ(backoff.next(0), expected);
  backoff.reset();
  EXPECT_EQ(backoff.next(0), 20ms);
}

TEST(Backoff, stays_within_its_bounds_after_any_number_of_failures) {
  EXPECT_EQ(backoff_delay({.first = 0ms, .max = 1s}, 5000, 0), 0ms);
  EXPECT_EQ(backoff_delay({.first = 1ms, .max = 1s}, 5000, 0), 1s);
}

TEST(Backoff, is_shortened_at_random_by_up_to_the_jitter) {
  const BackoffPolicy half{.first = 100ms};
  EXPECT_EQ(backoff_delay(half, 1, 0.5), 75ms);
  EXPECT_EQ(backoff_delay({.first = 100ms, .jitter = 1}, 1, 0.75), 25ms);
  EXPECT_EQ(backoff_delay({.first = 100ms, .jitter = 0}, 1, 0.75), 100ms);
  for (int i = 0; i < 100; ++i) {
    EXPECT_GT(backoff_delay(half, 1), 50ms - 1ns);
    EXPECT_LE(backoff_delay(half, 1), 100ms);
  }
}

TEST(Backoff, stays_at_the_maximum_however_many_failures_there_were) {
  EXPECT_EQ(backoff_delay({.first = 1ms, .max = 1min}, 4'000'000'000U, 0), 1min);
  EXPECT_EQ(backoff_delay({.first = 0ms, .max = 0ms}, 3, 0), 0ms);
  EXPECT_EQ(backoff_delay({.first = 100ms, .max = 10ms}, 1, 0), 10ms) << "the maximum bounds the first one too";
}

TEST(Backoff, differs_between_callers) {
  bool differed = false;
  for (int i = 0; i < 20; ++i) differed = differed || backoff_delay({}, 1) != backoff_delay({}, 1);
  EXPECT_TRUE(differed);
}

}  // namespace
}  // namespace skerry
