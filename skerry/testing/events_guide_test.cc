// SPDX-License-Identifier: Apache-2.0
//
// Runs the samples of docs/build/events.md.
#include <gtest/gtest.h>

#include "skerry/events/service_bus.h"
#include "skerry/testing/test_service.h"

namespace skerry::events_guide {

using namespace std::chrono_literals;

struct OrderPlaced {
  std::string id;
  std::int64_t cents;
};
BOOST_DESCRIBE_STRUCT(OrderPlaced, (), (id, cents))

struct PaymentOverdue {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(PaymentOverdue, (), (id))

void set_up_orders(Service& app) {
  sql::Database& db = app.database({"create table orders (id text primary key, cents bigint not null)"});
  app.post("/orders", [&app, &db](http::FromJson<OrderPlaced> order) -> Task<OrderPlaced> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("insert into orders values (?, ?)", order->id, order->cents);
      co_await app.publish(tx, "orders", *order, order->id);
    });
    co_return *order;
  });
}

void set_up_billing(Service& app) {
  app.database({"create table invoices (id text not null, cents bigint not null)"});
  app.subscribe<OrderPlaced>("orders", [](OrderPlaced order, sql::Transaction& tx) -> Task<> {
    if (order.cents <= 0) co_await Error::invalid_argument("nothing to bill");
    co_await tx.execute("insert into invoices values (?, ?)", order.id, order.cents);
  });
}

Task<> add_entry(OrderPlaced order, sql::Transaction& tx) {
  if (order.cents <= 0) co_await Error::invalid_argument("nothing to book");
  co_await tx.execute("insert into entries values (?, ?)", order.id, order.cents);
}

void set_up_ledger(Service& app) {
  app.database({"create table entries (id text not null, cents bigint not null)"});
  const events::SubscribeOptions options{
      .retry = {.max_attempts = 3},
      // The key's later events become dead letters too, and you can send them all again in order.
      .after_dead_letter = events::AfterDeadLetter::kHoldKey,
      .handler_limit = 5s,
  };
  app.subscribe<OrderPlaced>("orders", add_entry, options);
}

void set_up_ordered_ledger(Service& app) {
  app.database({"create table entries (id text not null, cents bigint not null)"});
  app.subscribe<OrderPlaced>("orders", add_entry, {.ordering = events::Ordering::kBySequence});
}

namespace next_release {

struct OrderPlaced {
  std::string id;
  std::int64_t cents;
  std::string currency = "EUR";       // new: an old event gets the default
  std::optional<std::string> coupon;  // new: empty in an old event
};
BOOST_DESCRIBE_STRUCT(OrderPlaced, (), (id, cents, currency, coupon))

}  // namespace next_release

Task<> charge_card(std::string /*idempotency_key*/, std::int64_t /*cents*/) { co_return; }

void set_up_payment(Service& app) {
  sql::Database& db = app.database({"create table charges (id text not null)"});
  app.subscribe<OrderPlaced>("orders", [&db](OrderPlaced order, events::EventContext context) -> Task<> {
    // This can run again after a crash. The provider recognises the repeat by the event's ID.
    co_await charge_card(context.event().id, order.cents);
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      // Adds the event to the inbox, and returns false if it is already there.
      const bool is_first = co_await context.claim(tx);
      if (is_first) co_await tx.execute("insert into charges values (?)", order.id);
    });
  });
}

Task<> expect_payment(Service& app, sql::Transaction& tx, std::string id) {
  // With a name, the event can be cancelled until it is sent.
  const events::PublishOptions later{.delay = 15min, .schedule_name = "overdue/" + id};
  co_await app.publish(tx, "reminders", PaymentOverdue{id}, id, later);
}

Task<bool> note_payment(Service& app, sql::Transaction& tx, std::string id) {
  co_return co_await app.events()->cancel(tx, "overdue/" + id);
}

std::int64_t count_rows(testing::TestService& service, std::string table) {
  sql::Database& db = service.app().database();
  return service.run([&] { return db.exactly_one<std::int64_t>("select count(*) from " + table); }).value();
}

TEST(Orders, an_order_is_published) {
  testing::TestService orders("orders", set_up_orders);
  orders.post("/orders", R"({"id":"o-1","cents":990})");
  EXPECT_EQ(orders.published<OrderPlaced>("orders").at(0).cents, 990);
}

TEST(Billing, an_order_without_an_amount_is_refused) {
  testing::TestService billing("billing", set_up_billing);
  EXPECT_TRUE(billing.deliver("orders", OrderPlaced{"o-1", 990}));
  EXPECT_FALSE(billing.deliver("orders", OrderPlaced{"o-2", 0}));
}

TEST(EventsGuide, an_event_that_arrives_twice_is_charged_once) {
  testing::TestService payment("payment", set_up_payment);
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(payment.deliver("orders", OrderPlaced{"o-1", 990}, "o-1", {.id = "e-1"}));
  EXPECT_EQ(count_rows(payment, "charges"), 1);
}

TEST(EventsGuide, a_dead_letter_holds_its_key) {
  testing::TestService ledger("ledger", set_up_ledger);
  EXPECT_FALSE(ledger.deliver("orders", OrderPlaced{"o-1", 0}, "o-1"));
  EXPECT_FALSE(ledger.deliver("orders", OrderPlaced{"o-1", 990}, "o-1"));  // valid, but its key is held
  EXPECT_TRUE(ledger.deliver("orders", OrderPlaced{"o-2", 990}, "o-2"));
}

TEST(EventsGuide, an_early_event_waits_for_its_predecessor) {
  testing::TestService ledger("ledger", set_up_ordered_ledger);
  EXPECT_TRUE(ledger.deliver("orders", OrderPlaced{"o-1", 200}, "o-1", {.sequence = 2}));
  EXPECT_EQ(count_rows(ledger, "entries"), 0);  // the second event waits for the first
  EXPECT_TRUE(ledger.deliver("orders", OrderPlaced{"o-1", 100}, "o-1", {.sequence = 1}));
  EXPECT_EQ(count_rows(ledger, "entries"), 2);
}

TEST(EventsGuide, the_next_release_reads_an_old_event) {
  const auto order = parse_json<next_release::OrderPlaced>(to_json(OrderPlaced{"o-1", 990}));
  EXPECT_EQ(to_json(order.value()), R"({"id":"o-1","cents":990,"currency":"EUR"})");
}

TEST(EventsGuide, a_payment_cancels_its_reminder) {
  testing::TestService billing("billing", set_up_billing);
  Service& app = billing.app();
  const auto expect = [&app](sql::Transaction& tx) { return expect_payment(app, tx, "o-1"); };
  const auto note = [&app](sql::Transaction& tx) { return note_payment(app, tx, "o-1"); };
  EXPECT_TRUE(billing.run([&] { return app.database().transaction(expect); }));
  EXPECT_TRUE(billing.run([&] { return app.database().transaction(note); }).value());
}

}  // namespace skerry::events_guide
