// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/refusals.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

TEST(Refusals, count_only_when_they_take_the_place_of_successes) {
  std::vector<AnsweredRequests> past(10, {100, 2});
  EXPECT_EQ(served_before_refusals({20, 80}, past), 100);
  // A scanner by day, and one that comes just as the users leave.
  EXPECT_FALSE(served_before_refusals({95, 150}, past));
  EXPECT_FALSE(served_before_refusals({0, 900}, past));
  EXPECT_FALSE(served_before_refusals({10, 25}, past));
  // The outage does not become its own past.
  past.insert(past.end(), 40, {20, 80});
  EXPECT_EQ(served_before_refusals({20, 80}, past), 100);
  // Night has fallen first.
  past.insert(past.end(), 4, {3, 0});
  EXPECT_FALSE(served_before_refusals({0, 80}, past));
  EXPECT_FALSE(served_before_refusals({20, 80}, {{20, 80}}));
}

TEST(Refusals, are_compared_with_a_whole_minute_even_just_after_a_start) {
  const std::vector<AnsweredRequests> steps{{5, 0},   {35, 0},  {65, 0},  {95, 0},  {118, 2}, {103, 17},
                                            {88, 32}, {73, 47}, {60, 60}, {60, 60}, {60, 60}};
  EXPECT_EQ(served_before_refusals({60, 60}, whole_minutes(steps)), 118);
  EXPECT_EQ(whole_minutes(steps).size(), 2U);
  EXPECT_EQ(whole_minutes({{5, 0}, {35, 0}, {50, 15}}).at(0).served, 35);
  EXPECT_TRUE(whole_minutes({}).empty());
}

}  // namespace
}  // namespace skerry::platform::dashboard
