// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "skerry/base/clock.h"
#include "skerry/events/bus.h"
#include "skerry/events/dead_letters.h"
#include "skerry/events/http_binding.h"
#include "skerry/events/inbox.h"
#include "skerry/events/outbox.h"
#include "skerry/events/publish.h"
#include "skerry/events/replays.h"
#include "skerry/events/schemas.h"
#include "skerry/events/service_bus.h"
#include "skerry/events/subscribe.h"
#include "skerry/events/testing/guide.pb.h"
#include "skerry/http/message.h"
#include "skerry/kafka/producer.h"

namespace skerry::events::samples {

// Replaces Service, which is in a higher layer.
struct App {
  void background(std::string name, std::function<Task<>()> task);
  template <class T, class H>
  void subscribe(std::string topic, H handler) {
    bus.subscribe<T>(std::move(topic), "order", std::move(handler));
  }
  template <class M>
  Task<> publish(sql::Transaction& tx, std::string topic, M message, std::string key) {
    return bus.publish(tx, message, std::move(key), {.topic = std::move(topic)});
  }
  ServiceBus& bus;
};

struct Paid {
  std::string order_id;
};
BOOST_DESCRIBE_STRUCT(Paid, (), (order_id))
struct Ship {
  std::string order_id;
};
BOOST_DESCRIBE_STRUCT(Ship, (), (order_id))

void service_bus_sample(App& app) {
  app.subscribe<Paid>("payments", [&](Paid paid, sql::Transaction& tx) -> Task<> {
    co_await tx.execute("update orders set paid = true where id = ?", paid.order_id);
    co_await app.publish(tx, "shipments", Ship{paid.order_id}, paid.order_id);
  });
}

using ChargeRequested = shop::OrderAccepted;
struct Receipt {};
struct Order {
  std::string id;
};
struct Orders {
  Task<> insert(sql::Transaction& tx, Order order);
  Task<> set_paid(sql::Transaction& tx, std::string id);
};
struct Cards {
  Task<Receipt> charge(std::string id, std::int64_t cents);
};
shop::OrderAccepted ship_request(const shop::Charged& charged);
shop::Charged charged(Receipt receipt);
Task<> charge(sql::Transaction& tx, CloudEvent event);
void print(const DeadLetter& letter);

Task<> run_bus(App& app, std::unique_ptr<sql::Database> db, Orders& orders) {
  auto bus = co_await events::Bus::create({.brokers = "127.0.0.1:9092", .source = "order", .database = db.get()});
  bus->subscribe<shop::Charged>("shop.payments", "order",
                                [&](shop::Charged charged, events::EventContext, sql::Transaction& tx) -> Task<> {
                                  co_await orders.set_paid(tx, charged.order_id());
                                  co_await bus->outbox().publish(tx, ship_request(charged), charged.order_id());
                                });
  app.background("events", [&] { return bus->run(); });
}

Task<> redrive(kafka::Producer& producer, kafka::Admin& admin) {
  DeadLetters dead(producer, admin);
  for (const DeadLetter& letter : co_await dead.list("shop.orders", "payment")) print(letter);
  co_await dead.redrive("shop.orders", "payment", {});  // all letters, in order
}

Task<> replay(kafka::Producer& producer, kafka::Admin& admin) {
  Replays replays(producer, admin);
  co_await replays.start("shop.orders", "reports", system_now() - std::chrono::hours(2));
  std::optional<ReplayProgress> progress = co_await replays.progress("shop.orders", "reports");
}

Task<> retire(kafka::Producer& producer, kafka::Admin& admin) {
  Schemas schemas(producer, admin);
  co_await schemas.forget("shop.orders", "retired-service");
}

void compare_schemas() {
  auto problems = events::incompatibilities(events::schema_of<Paid>(), events::schema_of<Ship>());
}

Task<> deduplicate(sql::Database& db, Inbox& inbox, CloudEvent event) {
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    if (!co_await inbox.claim(tx, "payment", event.source, event.id)) co_return;  // already handled
    co_await charge(tx, event);
  });
}

Task<> accept(sql::Database& db, Outbox& outbox, Orders& store, Order order, shop::OrderAccepted accepted) {
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    co_await store.insert(tx, order);
    co_await outbox.publish(tx, accepted, order.id);
  });
}

Task<> publish(Outbox& outbox, sql::Transaction& tx, shop::OrderAccepted order_accepted, std::string order_id,
               std::int64_t version) {
  co_await outbox.publish(tx, order_accepted, order_id, {.topic = "shop.orders", .sequence = version});
}

Task<> http_binding(http::Request request, kafka::Producer& producer) {
  std::string body = co_await request.body.read_all(events::kMaxEventBytes);
  for (events::Envelope& event : co_await events::decode_http(request.headers, std::move(body))) {
    co_await producer.send(events::envelope_record(std::move(event), "orders"));
  }
}

struct PaymentOverdue {
  std::string order_id;
};
BOOST_DESCRIBE_STRUCT(PaymentOverdue, (), (order_id))

Task<> schedule(Outbox& outbox, sql::Transaction& tx, std::string id) {
  using namespace std::chrono_literals;
  co_await outbox.publish(tx, PaymentOverdue{id}, id, {.delay = 15min, .schedule_name = "overdue/" + id});
  const bool in_time = co_await outbox.cancel(tx, "overdue/" + id);
}

struct Payments {
  Task<> charge(ChargeRequested request, events::EventContext context) {
    const Receipt receipt = co_await cards.charge(context.event().id, request.amount_cents());  // idempotent
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      if (!co_await context.claim(tx)) co_return;  // another instance was faster
      co_await outbox.publish(tx, charged(receipt), request.order_id());
    });
  }

  Cards& cards;
  sql::Database& db;
  Outbox& outbox;
};

}  // namespace skerry::events::samples
