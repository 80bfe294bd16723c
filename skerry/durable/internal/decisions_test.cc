// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/decisions.h"

#include <gtest/gtest.h>

namespace skerry::durable {
namespace {

using namespace std::chrono_literals;

TEST(DurableDecisions, a_lease_can_be_taken_from_its_last_millisecond_on) {
  EXPECT_EQ(judge_lease("", 100, "me", 0), Lease::kFree);
  EXPECT_EQ(judge_lease("other", 100, "me", 99), Lease::kTaken);
  EXPECT_EQ(judge_lease("other", 100, "me", 100), Lease::kExpired);
  EXPECT_EQ(judge_lease("me", 100, "me", 200), Lease::kOwn);
}

TEST(DurableDecisions, a_wait_is_neither_negative_nor_longer_than_its_limit) {
  EXPECT_EQ(time_until(-kNever, 10, 1s), 0ms);
  EXPECT_EQ(time_until(15, 10, 1s), 5ms);
  EXPECT_EQ(time_until(kNever - 1, 10, 1s), 1s);
  EXPECT_EQ(time_until(kNever, 10, 1s), 1s);
}

TEST(DurableDecisions, all_who_ask_within_an_interval_get_the_same_round) {
  const Moment first(123ms);
  EXPECT_EQ(round_after(first, first + 5s), first + 6s);
  EXPECT_EQ(round_after(first, first + 5'999ms), first + 6s);
}

TEST(DurableDecisions, replies_get_more_time_after_a_long_outage_than_after_a_short_one) {
  Outage outage;
  EXPECT_FALSE(outage.delays_replies(Moment()));
  for (auto time = 0s; time <= 600s; ++time) outage.report(Moment(time));
  EXPECT_TRUE(outage.delays_replies(Moment(689s)));
  EXPECT_FALSE(outage.delays_replies(Moment(690s)));
  outage.report(Moment(700s));
  EXPECT_TRUE(outage.delays_replies(Moment(704s)));
  EXPECT_FALSE(outage.delays_replies(Moment(705s)));
}

}  // namespace
}  // namespace skerry::durable
