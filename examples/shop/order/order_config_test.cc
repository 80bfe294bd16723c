// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/order/order_config.h"

#include <gtest/gtest.h>

namespace shop {
namespace {

using skerry::Result;

TEST(OrderConfig, defaults_to_sync_mode) {
  EXPECT_EQ(OrderConfig().mode, OrderMode::kSync);
  const Result<OrderConfig> parsed = skerry::parse_json<OrderConfig>(R"({"mode":"sync","max_items":5})");
  ASSERT_TRUE(parsed);
  EXPECT_EQ(parsed->mode, OrderMode::kSync);
  EXPECT_EQ(parsed->max_items, 5);
}

TEST(OrderConfig, events_mode_can_be_selected) {
  const Result<OrderConfig> parsed = skerry::parse_json<OrderConfig>(R"({"mode":"events"})");
  ASSERT_TRUE(parsed) << parsed.error().to_string();
  EXPECT_EQ(parsed->mode, OrderMode::kEvents);
}

TEST(OrderConfig, error_names_unknown_mode) {
  const Result<OrderConfig> parsed = skerry::parse_json<OrderConfig>(R"({"mode":"carrier pigeon"})");
  ASSERT_FALSE(parsed);
  EXPECT_EQ(parsed.error().detail("field"), "mode");
}

TEST(OrderConfig, rejects_out_of_range_values) {
  for (const char* wrong : {R"({"downstream_timeout_ms":0})", R"({"downstream_timeout_ms":60001})",
                            R"({"max_items":0})", R"({"max_items":1001})"}) {
    EXPECT_FALSE(skerry::parse_json<OrderConfig>(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace shop
