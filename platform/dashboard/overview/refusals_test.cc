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

}  // namespace
}  // namespace skerry::platform::dashboard
