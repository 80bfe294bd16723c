// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/flow_control.h"

#include <gtest/gtest.h>

namespace skerry::http::internal {
namespace {

TEST(Http2FlowControl, send_window_closes_when_used_up_and_reopens_on_update) {
  SendWindow window;
  window.send(65'534);
  EXPECT_TRUE(window.is_open());
  window.send(1);
  EXPECT_FALSE(window.is_open());
  EXPECT_TRUE(window.adjust(10));
  EXPECT_EQ(window.available_bytes(), 10U);
}

TEST(Http2FlowControl, negative_send_window_stays_closed_until_the_deficit_is_covered) {
  SendWindow window(100);
  EXPECT_TRUE(window.adjust(-150));
  EXPECT_EQ(window.available_bytes(), 0U);
  EXPECT_TRUE(window.adjust(50));
  EXPECT_FALSE(window.is_open());
  EXPECT_TRUE(window.adjust(1));
  EXPECT_EQ(window.available_bytes(), 1U);
}

TEST(Http2FlowControl, send_window_reports_overflow) {
  SendWindow window(1);
  EXPECT_TRUE(window.adjust(kMaxWindowBytes - 1));
  EXPECT_FALSE(window.adjust(1));
}

TEST(Http2FlowControl, receive_window_batches_updates_until_half_is_released) {
  ReceiveWindow window;
  EXPECT_TRUE(window.receive(100, 100));
  EXPECT_FALSE(window.release(49, 100));
  EXPECT_EQ(window.release(1, 100), 50U);
  EXPECT_FALSE(window.release(49, 100));
  // The peer may only use the 50 bytes that it was told about.
  EXPECT_TRUE(window.receive(50, 100));
  EXPECT_FALSE(window.receive(1, 100));
}

TEST(Http2FlowControl, connection_window_is_at_least_the_default) {
  ConnectionReceiveWindow window(10, 0);
  EXPECT_TRUE(window.receive(65'535));
  EXPECT_FALSE(window.receive(1));
}

TEST(Http2FlowControl, connection_window_withholds_only_unread_bytes_beyond_the_budget) {
  ConnectionReceiveWindow window(100'000, 60'000);
  EXPECT_TRUE(window.receive(100'000));
  EXPECT_EQ(window.buffer(100'000), 60'000U);
  EXPECT_TRUE(window.receive(60'000));
  EXPECT_FALSE(window.buffer(60'000));
  EXPECT_EQ(window.unread_bytes(), 160'000U);
  EXPECT_EQ(window.consume(100'000), 100'000U);
  // These bytes were returned when they arrived.
  EXPECT_FALSE(window.consume(60'000));
  EXPECT_EQ(window.unread_bytes(), 0U);
}

TEST(Http2FlowControl, padding_and_discarded_data_need_no_reader) {
  ConnectionReceiveWindow window(100'000, 0);
  EXPECT_TRUE(window.receive(50'000));
  EXPECT_FALSE(window.skip_padding(200));
  EXPECT_EQ(window.discard(49'800), 50'000U);
  EXPECT_EQ(window.unread_bytes(), 0U);
}

}  // namespace
}  // namespace skerry::http::internal
