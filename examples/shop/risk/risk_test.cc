// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/risk/risk.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "events.pb.h"

#include "skerry/testing/test_service.h"

namespace shop {
namespace {

using namespace std::chrono_literals;
using Texts = std::vector<std::string>;

class RiskTest : public ::testing::Test {
 protected:
  void charge(const std::string& order_id, const std::string& user_id, std::int64_t cents,
              std::chrono::minutes age = 0min) {
    PaymentCharged payment;
    payment.set_order_id(order_id);
    payment.set_user_id(user_id);
    payment.set_amount_cents(cents);
    const auto time = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()) - age;
    EXPECT_TRUE(service_.deliver("shop.payment", payment, order_id, {.time = time}));
  }
  Texts flagged() {
    Texts texts;
    for (const PaymentFlagged& event : service_.published<PaymentFlagged>("shop.risk")) {
      texts.push_back(event.order_id() + " " + event.reason());
    }
    return texts;
  }

  skerry::testing::TestService service_{"risk", set_up_risk};
};

TEST_F(RiskTest, flags_a_payment_above_the_limit_once) {
  charge("o1", "u1", 200'000);
  charge("o2", "u2", 200'001);
  charge("o2", "u2", 200'001);
  EXPECT_EQ(flagged(), (Texts{"o2 RISK_AMOUNT_TOO_HIGH"}));
  EXPECT_TRUE(service_.get("/api/reviews/o1").body.bytes().contains(R"("verdict":"approved")"));
  EXPECT_EQ(service_.get("/api/reviews/o2").body.bytes(),
            R"({"order_id":"o2","verdict":"flagged","reason":"RISK_AMOUNT_TOO_HIGH"})");
  EXPECT_EQ(service_.get("/api/reviews/o3").status, 404);
}

TEST_F(RiskTest, flags_the_payment_that_exceeds_the_hourly_limit_of_its_user) {
  charge("old", "u1", 200'000, 90min);
  charge("o1", "u1", 200'000);
  charge("o2", "u1", 200'000, 20min);
  charge("other", "u2", 200'000);
  charge("o3", "u1", 100'001);
  charge("o4", "u1", 100'000);
  EXPECT_EQ(flagged(), (Texts{"o3 RISK_SPENDING_TOO_FAST"}));
}

TEST_F(RiskTest, refunded_payment_does_not_count_and_other_replies_are_ignored) {
  charge("o1", "u1", 200'000);
  charge("o2", "u1", 200'000);
  PaymentRefunded refund;
  refund.set_order_id("o1");
  EXPECT_TRUE(service_.deliver("shop.payment", refund, "o1"));
  EXPECT_TRUE(service_.deliver("shop.payment", StepRefused(), "o9"));
  charge("o3", "u1", 200'000);
  EXPECT_EQ(flagged(), Texts());
}

TEST_F(RiskTest, payments_without_a_user_are_not_added_up) {
  for (const char* order_id : {"o1", "o2", "o3"}) charge(order_id, "", 200'000);
  EXPECT_EQ(flagged(), Texts());
}

TEST(RiskLimits, must_not_be_negative) {
  EXPECT_TRUE(RiskConfig().validate());
  EXPECT_FALSE(RiskConfig{.max_payment_cents = -1}.validate());
  EXPECT_FALSE(RiskConfig{.max_hourly_cents = -1}.validate());
}

}  // namespace
}  // namespace shop
