// SPDX-License-Identifier: Apache-2.0
#include "platform/release/regression.h"

#include <gtest/gtest.h>

#include <limits>
#include <random>

namespace skerry::platform::release {
namespace {

/// `slow` of them take between 0.5 and 1 s, and the others less than 10 ms.
Outcomes requests(double count, double errors = 0, double slow = 0) {
  const double quick = count - slow;
  return {
      .is_request = true,
      .count = count,
      .errors = errors,
      .at_most = {
          {0.01, quick}, {0.05, quick}, {0.5, quick}, {1, count}, {std::numeric_limits<double>::infinity(), count}}};
}

std::string verdict(Outcomes before, Outcomes after, Tolerances tolerances = {}) {
  const Evidence evidence{.old_version = {{"GET /a", std::move(before)}},
                          .new_version = {{"GET /a", std::move(after)}}};
  return find_regression(evidence, tolerances).value_or("");
}

TEST(Regression, three_failures_in_a_row_are_enough_but_one_is_not) {
  EXPECT_EQ(verdict(requests(500), requests(3, 3)),
            "GET /a failed 3 of 3 times, against 0 of 500 with the old version");
  EXPECT_EQ(verdict(requests(500), requests(1, 1)), "");
}

TEST(Regression, a_small_rise_counts_only_beyond_the_tolerance) {
  EXPECT_NE(verdict(requests(100'000), requests(10'000, 200)), "");
  EXPECT_EQ(verdict(requests(100'000), requests(10'000, 90)), "");
  EXPECT_EQ(verdict(requests(100'000), requests(10'000, 200), {.max_error_increase = 3}), "");
}

TEST(Regression, a_slow_tail_is_found) {
  EXPECT_TRUE(verdict(requests(1000), requests(200, 0, 40)).contains("took more than 50 ms 40 of 200 times"));
  EXPECT_EQ(verdict(requests(1000), requests(200, 0, 8)), "");
  EXPECT_EQ(verdict(requests(1000), requests(200, 0, 40), {.fast_enough = std::chrono::seconds(1)}), "");
}

TEST(Regression, a_cold_start_and_a_repair_of_quick_failures_are_not_slow) {
  EXPECT_EQ(verdict(requests(1000), requests(6, 0, 6)), "");
  EXPECT_EQ(verdict(requests(1000, 1000), requests(100, 0, 100)), "");
}

TEST(Regression, one_broken_route_is_found_among_busy_ones_by_its_earlier_record) {
  const Evidence evidence{.earlier = {{"POST /rare", requests(300)}},
                          .old_version = {{"GET /busy", requests(90'000)}},
                          .new_version = {{"GET /busy", requests(10'000)}, {"POST /rare", requests(4, 4)}}};
  EXPECT_TRUE(find_regression(evidence, {}).value_or("").starts_with("POST /rare failed 4 of 4"));
}

TEST(Regression, a_version_that_has_lost_its_routes_is_found) {
  Outcomes unknown = requests(30);
  unknown.refusals = 30;
  const Evidence evidence{.old_version = {{"GET /a", requests(300)}},
                          .new_version = {{"requests without a route", unknown}}};
  EXPECT_TRUE(find_regression(evidence, {}).value_or("").starts_with("30 of 30 requests got a 4xx status"));
}

TEST(Regression, equal_versions_pass_however_often_they_are_compared) {
  std::mt19937 random(7);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
  for (const double rate : {0.001, 0.02, 0.3}) {
    std::binomial_distribution<int> of_old(18, rate);
    std::binomial_distribution<int> of_new(2, rate);
    for (int rollout = 0; rollout < 20; ++rollout) {
      Outcomes before;
      Outcomes after;
      for (int look = 0; look < 180; ++look) {
        before.add(requests(18, of_old(random), of_old(random)));
        after.add(requests(2, of_new(random), of_new(random)));
        ASSERT_EQ(verdict(before, after), "") << rate;
      }
    }
  }
}

}  // namespace
}  // namespace skerry::platform::release
