// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/keepalive.h"

#include <gtest/gtest.h>

namespace skerry::http::internal {
namespace {

using namespace std::chrono_literals;

TEST(Keepalive, silent_peer_is_pinged_once_then_times_out) {
  const Keepalive::TimePoint start{};
  Keepalive keepalive(10s, 3s, start);
  EXPECT_EQ(keepalive.step(start + 9s), Keepalive::Step::kWait);
  EXPECT_EQ(keepalive.next(), start + 10s);
  EXPECT_EQ(keepalive.step(start + 11s), Keepalive::Step::kPing);
  EXPECT_EQ(keepalive.next(), start + 14s);
  EXPECT_EQ(keepalive.step(start + 13s), Keepalive::Step::kWait);
  EXPECT_EQ(keepalive.step(start + 14s), Keepalive::Step::kGone);
}

TEST(Keepalive, any_input_counts_as_ping_reply) {
  const Keepalive::TimePoint start{};
  Keepalive keepalive(10s, 3s, start);
  keepalive.received(start + 5s);
  EXPECT_EQ(keepalive.step(start + 14s), Keepalive::Step::kWait);
  EXPECT_EQ(keepalive.step(start + 15s), Keepalive::Step::kPing);
  keepalive.received(start + 16s);
  EXPECT_EQ(keepalive.step(start + 20s), Keepalive::Step::kWait);
  EXPECT_EQ(keepalive.step(start + 26s), Keepalive::Step::kPing);
}

TEST(Keepalive, zero_interval_disables_pings) {
  Keepalive keepalive(0s, 3s, {});
  EXPECT_EQ(keepalive.next(), Keepalive::kNever);
  EXPECT_EQ(keepalive.step(Keepalive::TimePoint() + 1000h), Keepalive::Step::kWait);
}

}  // namespace
}  // namespace skerry::http::internal
