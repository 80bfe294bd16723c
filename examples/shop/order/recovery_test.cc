// SPDX-License-Identifier: Apache-2.0
//
// Orders under downstream faults, cancelled requests and restarts. A restart is simulated by reopening the same
// databases without running the previous instance's recovery.
#include "examples/shop/order/recovery.h"

#include <gtest/gtest.h>

#include "examples/shop/testing/orders.h"

#include "skerry/async/timeout.h"

namespace shop {
namespace {

using namespace std::chrono_literals;
using skerry::Result;
using skerry::Task;

NewOrder order_of_two() { return new_order("u1", {{kSku, 2}}); }

class RecoveryTest : public OrdersFixture {
 protected:
  using Break = std::function<void(TestShop&)>;

  /// Injects the faults set up by `break_it` during one order. Expects the failure and a full rollback, both by the
  /// running process's recovery and after a restart.
  void expect_undone(const std::string& failure, const Break& break_it, std::int64_t timeout_ms = 30'000) {
    for (const bool restarted : {false, true}) {
      run([this, failure, break_it, timeout_ms, restarted]() -> Task<> {
        TestShop shop = co_await open_shop();
        shop.config.set({.downstream_timeout_ms = timeout_ms});
        const Books before = co_await shop.books(kBuyer, kSku);
        break_it(shop);
        const std::string got = co_await failure_of(shop.orders->create(order_of_two(), "key"));
        EXPECT_EQ(got.substr(0, failure.size()), failure);
        mend(shop);
        shop.config.set(OrderConfig{});
        if (restarted) {
          shop = co_await open_shop();
          co_await shop.store->database().execute("update orders set created_at_ms = created_at_ms - 10000");
          // Stock held for an order that was never stored is no longer tracked, so it has to expire.
          co_await shop.inventory_store->sweep(std::chrono::system_clock::now() + kReservationLife);
        }
        co_await recover_until_books_are(shop, kBuyer, kSku, before);
        // The key is free: the caller's next attempt succeeds.
        const StoredOrder placed = co_await shop.orders->create(order_of_two(), "key");
        EXPECT_EQ(placed.state, OrderState::kCompleted);
      });
      std::filesystem::remove_all(folder());
      std::filesystem::create_directory(folder());
    }
  }

  /// expect_undone for each way in which a call of the method can fail.
  void expect_undone_however_it_fails(const std::string& service,
                                      const std::function<FaultSwitch&(TestShop&)>& method) {
    const std::string gone = "UNAVAILABLE: " + service + " is not available";
    expect_undone(gone, [&method](TestShop& shop) { method(shop).fault = Fault::kUnreachable; });
    expect_undone(gone, [&method](TestShop& shop) { method(shop).fault = Fault::kLostAnswer; });
    // Long enough for the steps that do not hang.
    expect_undone(
        "DEADLINE_EXCEEDED: " + service + " did not respond within 500 ms",
        [&method](TestShop& shop) { method(shop).fault = Fault::kHang; }, 500);
  }

 private:
  static void mend(TestShop& shop) {
    for (FaultSwitch* method : {&shop.inventory->reserve, &shop.inventory->confirm, &shop.payment->charge,
                                &shop.points->grant, &shop.logistics->create}) {
      method->fault = Fault::kNone;
    }
  }
};

TEST_F(RecoveryTest, order_survives_brief_instance_outage) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kBuyer, kSku);
    for (FaultSwitch* method : {&shop.inventory->reserve, &shop.inventory->confirm, &shop.payment->charge,
                                &shop.points->grant, &shop.logistics->create}) {
      method->fault = Fault::kLostAnswer;
      method->strikes = 2;
    }
    const StoredOrder placed = co_await shop.orders->create(order_of_two(), "");
    EXPECT_EQ(shop.inventory->reserve.calls, 3);
    EXPECT_EQ(shop.payment->charge.calls, 3);
    const Books after = co_await shop.books(kBuyer, kSku);
    EXPECT_EQ(after, (Books{.stock = before.stock - 2,
                            .balance_cents = before.balance_cents - placed.total_cents,
                            .points = before.points + placed.total_cents / kCentsPerPoint,
                            .shipments = before.shipments + 1}));
  });
}

TEST_F(RecoveryTest, an_order_whose_stock_is_not_reserved_is_undone) {
  expect_undone_however_it_fails("inventory", [](TestShop& shop) -> FaultSwitch& { return shop.inventory->reserve; });
}

TEST_F(RecoveryTest, an_order_that_is_not_charged_is_undone) {
  expect_undone_however_it_fails("payment", [](TestShop& shop) -> FaultSwitch& { return shop.payment->charge; });
}

TEST_F(RecoveryTest, an_order_whose_points_are_not_granted_is_undone) {
  expect_undone_however_it_fails("points", [](TestShop& shop) -> FaultSwitch& { return shop.points->grant; });
}

TEST_F(RecoveryTest, an_order_that_is_not_shipped_is_undone) {
  expect_undone_however_it_fails("logistics", [](TestShop& shop) -> FaultSwitch& { return shop.logistics->create; });
}

TEST_F(RecoveryTest, an_order_whose_stock_is_not_confirmed_is_undone) {
  expect_undone_however_it_fails("inventory", [](TestShop& shop) -> FaultSwitch& { return shop.inventory->confirm; });
}

TEST_F(RecoveryTest, order_is_compensated_when_caller_cancels) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kBuyer, kSku);
    shop.logistics->create.fault = Fault::kHang;
    const Result<StoredOrder> left =
        co_await skerry::with_timeout(50ms, shop.orders->create(order_of_two(), "")).result();
    EXPECT_FALSE(left);
    co_await recover_until_books_are(shop, kBuyer, kSku, before);
  });
}

TEST_F(RecoveryTest, failed_compensation_is_retried_later) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kBuyer, kSku);
    shop.inventory->confirm.fault = Fault::kLostAnswer;
    for (FaultSwitch* method : {&shop.inventory->release, &shop.points->revoke}) {
      method->fault = Fault::kUnreachable;
      method->strikes = 2 * kMaxAttempts;
    }
    const std::string failure = co_await failure_of(shop.orders->create(order_of_two(), ""));
    EXPECT_EQ(failure.substr(0, 11), "UNAVAILABLE");
    co_await recover_until_books_are(shop, kBuyer, kSku, before);
  });
}

TEST_F(RecoveryTest, rejects_order_whose_reservation_expired_while_storing) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kBuyer, kSku);
    shop.inventory->confirm.before = [&shop]() -> Task<> {  // tidy: allow(capture) the shop outlives the service
      co_await shop.inventory_store->sweep(std::chrono::system_clock::now() + kReservationLife);
    };
    const std::string failure = co_await failure_of(shop.orders->create(order_of_two(), ""));
    EXPECT_EQ(failure.substr(0, 80),
              "UNAVAILABLE: the stock reservation expired before the order completed; try again");
    co_await recover_until_books_are(shop, kBuyer, kSku, before);
  });
}

TEST_F(RecoveryTest, placed_order_survives_restart) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const StoredOrder placed = co_await shop.orders->create(order_of_two(), "");
    const Books after = co_await shop.books(kBuyer, kSku);
    const TestShop restarted = co_await open_shop();
    co_await restarted.inventory_store->sweep(std::chrono::system_clock::now() + 1h);
    co_await recover_until_books_are(restarted, kBuyer, kSku, after);
    const StoredOrder found = co_await restarted.orders->get(placed.order_id);
    EXPECT_EQ(found.state, OrderState::kCompleted);
  });
}

TEST_F(RecoveryTest, cancelled_order_is_compensated_despite_outages_and_restart) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kBuyer, kSku);
    const StoredOrder placed = co_await shop.orders->create(order_of_two(), "");
    shop.inventory->release.fault = Fault::kUnreachable;
    shop.payment->refund.fault = Fault::kUnreachable;
    const std::string failure = co_await failure_of(shop.orders->cancel(placed.order_id));
    EXPECT_EQ(failure.substr(0, 37), "UNAVAILABLE: payment is not available");
    const Books between = co_await shop.books(kBuyer, kSku);
    EXPECT_EQ(between, (Books{.stock = before.stock - 2,
                              .balance_cents = before.balance_cents - placed.total_cents,
                              .points = before.points,
                              .shipments = before.shipments}));
    const TestShop restarted = co_await open_shop();
    co_await recover_until_books_are(restarted, kBuyer, kSku, before);
    const StoredOrder found = co_await restarted.orders->get(placed.order_id);
    EXPECT_EQ(found.state, OrderState::kCancelled);
    EXPECT_TRUE(found.begun.empty());
    EXPECT_EQ(restarted.logistics->cancel.calls, 0);
  });
}

TEST_F(RecoveryTest, a_new_version_leaves_alone_the_order_that_the_old_one_is_placing) {
  run([this]() -> Task<> {
    const TestShop old = co_await open_shop();
    const TestShop next = co_await open_shop();
    old.inventory->confirm.before = [&next]() -> Task<> {  // tidy: allow(capture) the shop outlives the service
      (void)co_await skerry::with_timeout(500ms, next.orders->recover()).result();
    };
    const StoredOrder placed = co_await old.orders->create(order_of_two(), "");
    EXPECT_EQ(placed.state, OrderState::kCompleted);
  });
}

TEST_F(RecoveryTest, order_that_another_instance_is_rolling_back_cannot_complete) {
  run([this]() -> Task<> {
    const TestShop shop = co_await open_shop();
    const Books before = co_await shop.books(kBuyer, kSku);
    shop.inventory->confirm.before = [&shop]() -> Task<> {  // tidy: allow(capture) the shop outlives the service
      for (const std::string& order_id : co_await shop.store->unsettled("", 1)) co_await shop.store->abandon(order_id);
    };
    const std::string failure = co_await failure_of(shop.orders->create(order_of_two(), ""));
    EXPECT_EQ(failure.substr(0, 7), "ABORTED");
    co_await recover_until_books_are(shop, kBuyer, kSku, before);
  });
}

}  // namespace
}  // namespace shop
