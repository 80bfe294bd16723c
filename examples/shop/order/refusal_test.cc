// SPDX-License-Identifier: Apache-2.0
//
// Orders rejected by a service: earlier steps are compensated.
#include "examples/shop/refusal.h"

#include <gtest/gtest.h>

#include "examples/shop/testing/orders.h"

#include "skerry/async/sync.h"

namespace shop {
namespace {

using skerry::Error;
using skerry::Result;
using skerry::Task;

class RefusalTest : public OrdersFixture {
 protected:
  /// Orders `quantity` units; expects the rejection, and a full rollback by the time of the response.
  void expect_refused(const std::string& user_id, std::int64_t quantity, const std::string& reason,
                      const std::string& message) {
    run([this, user_id, quantity, reason, message]() -> Task<> {
      const TestShop shop = co_await open_shop();
      const Books before = co_await shop.books(user_id, kSku);
      const Result<StoredOrder> refused =
          co_await shop.orders->create(new_order(user_id, {{kSku, quantity}}), "key").result();
      EXPECT_FALSE(refused);
      if (refused) co_return;
      EXPECT_EQ(refused.error().to_string(), "FAILED_PRECONDITION: " + message);
      EXPECT_EQ(refused.error().detail("reason"), reason);
      const Books after = co_await shop.books(user_id, kSku);
      EXPECT_EQ(after, before);
      const std::vector<std::string> unsettled = co_await shop.store->unsettled("", 10);
      EXPECT_TRUE(unsettled.empty());
      // The key is free for another attempt.
      const std::optional<KeyRow> key = co_await shop.store->find_key("key");
      EXPECT_FALSE(key);
    });
  }
};

TEST_F(RefusalTest, rejects_out_of_stock_order) {
  expect_refused(kBuyer, 1'000, "OUT_OF_STOCK", "insufficient stock for SKU-0001: 1000 requested, 422 available");
}

TEST_F(RefusalTest, declined_payment_releases_stock) {
  expect_refused(kPoorUser, 2, "PAYMENT_DECLINED",
                 "the payment of 1390 cents by user u551 was declined: insufficient balance");
}

TEST_F(RefusalTest, unserved_address_compensates_stock_payment_and_points) {
  expect_refused(kFarUser, 2, "ADDRESS_NOT_SERVED", "cannot ship to user u576: country JP is not served");
}

TEST_F(RefusalTest, only_started_steps_are_compensated) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    (void)co_await shop.orders->create(new_order(kBuyer, {{kSku, 1'000}}), "").result();
    EXPECT_EQ(shop.inventory->release.calls, 0);
    (void)co_await shop.orders->create(new_order(kPoorUser, {{kSku, 1}}), "").result();
    EXPECT_EQ(shop.inventory->release.calls, 1);
    EXPECT_EQ(shop.payment->refund.calls, 1);
    EXPECT_EQ(shop.points->revoke.calls, 0);
    EXPECT_EQ(shop.logistics->cancel.calls, 0);
    (void)co_await shop.orders->create(new_order(kFarUser, {{kSku, 1}}), "").result();
    EXPECT_EQ(shop.inventory->release.calls, 2);
    EXPECT_EQ(shop.payment->refund.calls, 2);
    EXPECT_EQ(shop.points->revoke.calls, 1);
    EXPECT_EQ(shop.logistics->cancel.calls, 1);
  });
}

TEST_F(RefusalTest, failed_compensation_is_retried_without_blocking_others) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kFarUser, kSku);
    shop.payment->refund.fault = Fault::kUnreachable;
    shop.payment->refund.strikes = 3 * kMaxAttempts;
    const std::string refused = co_await failure_of(shop.orders->create(new_order(kFarUser, {{kSku, 2}}), ""));
    EXPECT_EQ(refused.substr(0, 54), "FAILED_PRECONDITION: cannot ship to user u576: country");
    const Books between = co_await shop.books(kFarUser, kSku);
    EXPECT_EQ(between.stock, before.stock);
    EXPECT_EQ(between.points, before.points);
    EXPECT_EQ(between.balance_cents, before.balance_cents - 2 * 695);
    co_await recover_until_books_are(shop, kFarUser, kSku, before);
    EXPECT_EQ(shop.inventory->release.calls, 1);
  });
}

TEST_F(RefusalTest, rejected_order_is_compensated_after_restart) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kFarUser, kSku);
    shop.payment->refund.fault = Fault::kUnreachable;
    shop.points->revoke.fault = Fault::kUnreachable;
    (void)co_await shop.orders->create(new_order(kFarUser, {{kSku, 2}}), "key").result();
    const TestShop restarted = co_await open_shop();
    co_await recover_until_books_are(restarted, kFarUser, kSku, before);
    const std::optional<KeyRow> key = co_await restarted.store->find_key("key");
    EXPECT_FALSE(key);
  });
}

TEST_F(RefusalTest, points_and_shipment_run_concurrently) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    // Each call waits for the other to arrive, so sequential calls would hang.
    skerry::Event granting;
    skerry::Event shipping;
    shop.points->grant.before = [&granting, &shipping]() -> Task<> {  // tidy: allow(capture) they outlive the service
      granting.set();
      co_await shipping.wait();
    };
    shop.logistics->create.before = [&granting, &shipping]() -> Task<> {  // tidy: allow(capture) as above
      shipping.set();
      co_await granting.wait();
    };
    const StoredOrder placed = co_await shop.orders->create(new_order(kBuyer, {{kSku, 1}}), "");
    EXPECT_EQ(placed.state, OrderState::kCompleted);
  });
}

TEST_F(RefusalTest, rejected_shipment_cancels_hung_grant_and_compensates_both) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kFarUser, kSku);
    shop.config.set({.downstream_timeout_ms = 60'000});
    shop.points->grant.fault = Fault::kHang;
    const std::string refused = co_await failure_of(shop.orders->create(new_order(kFarUser, {{kSku, 2}}), ""));
    EXPECT_EQ(refused.substr(0, 19), "FAILED_PRECONDITION");
    const Books after = co_await shop.books(kFarUser, kSku);
    EXPECT_EQ(after, before);
  });
}

TEST(Refusal, distinguishes_rejection_from_unknown_outcome) {
  EXPECT_TRUE(is_refusal(refusal(kOutOfStock, "none left")));
  EXPECT_TRUE(is_refusal(Error::not_found("no product")));
  EXPECT_TRUE(is_refusal(Error::invalid_argument("no")));
  EXPECT_FALSE(is_refusal(Error::unavailable("gone")));
  EXPECT_FALSE(is_refusal(Error::deadline_exceeded("late")));
  EXPECT_FALSE(is_refusal(Error::aborted("released")));
  EXPECT_FALSE(is_refusal(Error::internal("bug")));
}

}  // namespace
}  // namespace shop
