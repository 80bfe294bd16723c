// SPDX-License-Identifier: Apache-2.0
//
// Runs the code in docs/build/sagas.md. The outbox, events and participants are fakes with the same interfaces as the
// real ones.
#include "skerry/async/race.h"
#include "skerry/http/routes.h"
#include "skerry/saga/admin.h"
#include "skerry/saga/barrier.h"
#include "skerry/saga/testing/runner.h"
#include "skerry/testing/eventually.h"
#include "skerry/testing/test_service.h"

namespace skerry::saga_guide {
namespace {

using namespace std::chrono_literals;

struct Purchase {
  std::string sku;
  int quantity = 1;
  int cents = 0;
  std::string tracking;
};
BOOST_DESCRIBE_STRUCT(Purchase, (), (sku, quantity, cents, tracking))

/// An event carrying the key of the work it requests or replies to, as a protobuf message would.
struct Event {
  std::string type;
  std::string work;
  std::string reason;
};

/// Publishes by passing events to subscribers after the commit.
class Outbox {
 public:
  Task<> publish(sql::Transaction&, Event event, std::string) {
    events.push_back(std::move(event));
    co_return;
  }
  std::vector<Event> events;
};

struct Logistics {
  Task<std::string> ship(std::string, std::string) { co_return "T-17"; }
  Task<> cancel(std::string) { co_return; }
  Task<> post_card(std::string) { co_await Error::unavailable("the printer is down"); }
};

Event charge_command(std::string work) { return {"Charge", std::move(work), ""}; }
Event refund_command(std::string work) { return {"Refund", std::move(work), ""}; }
Event charged(std::string work, const saga::Reply& reply) {
  return {reply == saga::Reply::done() ? "Charged" : "ChargeRefused", std::move(work), reply.reason};
}

saga::Definition<Purchase> purchase_saga(Logistics& logistics, Outbox& outbox) {
  saga::Definition<Purchase> purchase("purchase", 1);
  // A command takes a transaction. It publishes a message, and the outcome arrives as a reply.
  purchase.step("charge")
      .run([&](sql::Transaction& tx, saga::Call<Purchase>& call) -> Task<> {
        co_await outbox.publish(tx, charge_command(call.key), call.saga);
      })
      .compensate([&](sql::Transaction& tx, saga::Call<Purchase>& call) -> Task<> {
        co_await outbox.publish(tx, refund_command(call.key), call.saga);
      })
      .timeout(30s);
  // A call runs in this process, and its result is the outcome.
  purchase.step("ship")
      .run([&](saga::Call<Purchase>& call) -> Task<> {
        const std::string tracking = co_await logistics.ship(call.key, call.data.sku);
        call.update([tracking](Purchase& data) { data.tracking = tracking; });
      })
      .compensate([&](saga::Call<Purchase>& call) -> Task<> { co_await logistics.cancel(call.step_key); })
      .timeout(2s)
      .retry({.max_attempts = 10, .first_delay = 100ms, .max_delay = 10s});
  purchase.on_end([](sql::Transaction& tx, saga::Ended<Purchase> ended) -> Task<> {
    co_await tx.execute("update purchases set status = ?, reason = ?, tracking = ? where id = ?",
                        saga::state_name(ended.state), ended.reason, ended.data.tracking, ended.saga);
  });
  return purchase;
}

void add_card(saga::Definition<Purchase>& purchase, Logistics& logistics) {
  purchase
      .beside("card")  // runs in parallel with the previous step
      .run([&](saga::Call<Purchase>& call) { return logistics.post_card(call.data.sku); })
      .retry({.max_attempts = 1})                    // the partner takes no key, so the step runs at most once
      .when_exhausted(saga::WhenExhausted::kStick);  // a failure waits for you
  purchase.deadline(15min);                          // cancels a saga that runs for longer
}

/// The payment service's command handler, which publishes the reply.
Task<> handle_charge(sql::Transaction& tx, saga::Barrier& barrier, Outbox& outbox, Event command) {
  const saga::Reply reply = co_await barrier.once(tx, command.work, [&]() -> Task<saga::Reply> {
    const auto changed = co_await tx.execute("update accounts set cents = cents - 120 where cents >= 120");
    if (changed == 0) co_return saga::Reply::refused("not enough money");
    co_return saga::Reply::done();
  });
  co_await outbox.publish(tx, charged(command.work, reply), command.work);
}

Task<> handle_refund(sql::Transaction& tx, saga::Barrier& barrier, Outbox& outbox, Event command) {
  const saga::Reply reply = co_await barrier.once(tx, command.work, [&]() -> Task<saga::Reply> {
    co_await tx.execute("update accounts set cents = cents + 120");
    co_return saga::Reply::done();
  });
  co_await outbox.publish(tx, charged(command.work, reply), command.work);
}

/// The order service's reply handler.
Task<> handle_answer(sql::Transaction& tx, saga::Runner& sagas, Event answer) {
  const bool refused = answer.type == "ChargeRefused";
  const saga::Reply reply = refused ? saga::Reply::refused(answer.reason) : saga::Reply::done();
  co_await sagas.reply(tx, answer.work, reply);
}

Task<> accept(sql::Database& db, saga::Runner& sagas, std::string id, Purchase purchase) {
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    co_await tx.execute("insert into purchases (id, status) values (?, 'accepted')", id);
    co_await sagas.start(tx, "purchase", id, purchase);
  });
}

std::shared_ptr<saga::Runner> set_up_sagas(Service& app, Logistics& logistics, Outbox& outbox) {
  sql::Database& db = app.database({"create table purchases (id text, status text, reason text, tracking text)"});
  auto sagas = std::make_shared<saga::Runner>(db);
  app.on_start([&app, &logistics, &outbox, sagas]() -> Task<> {
    co_await sagas->create_tables();
    co_await sagas->add(purchase_saga(logistics, outbox));
    co_await saga::add_admin_routes(app.admin_routes(), *sagas);
  });
  app.background("sagas", [sagas] { return sagas->run(); });
  return sagas;
}

TEST(SagaService, sends_the_first_command_of_a_purchase) {
  Logistics logistics;
  Outbox outbox;
  std::weak_ptr<saga::Runner> sagas;
  skerry::testing::TestService shop("shop", [&](Service& app) { sagas = set_up_sagas(app, logistics, outbox); });
  EXPECT_TRUE(shop.run([&] { return accept(shop.app().database(), *sagas.lock(), "p1", {.sku = "pear"}); }));
  EXPECT_EQ(outbox.events.at(0).work, "p1/charge");
}

TEST(SagaService, a_step_that_runs_at_most_once_sticks_when_it_fails) {
  Logistics logistics;
  saga::Definition<Purchase> purchase("purchase", 2);
  purchase.step("pack").run([](saga::Call<Purchase>&) -> Task<> { co_return; });
  add_card(purchase, logistics);
  skerry::testing::TestService shop(
      "shop", [](Service& app) { app.database({"create table purchases (id text, status text)"}); });
  sql::Database& db = shop.app().database();
  const Result<> stuck = shop.run([&]() -> Task<> {
    saga::Runner sagas(db);
    co_await sagas.create_tables();
    co_await sagas.add(purchase);
    co_await accept(db, sagas, "p1", {.sku = "pear"});
    co_await race(sagas.run(), skerry::testing::eventually([&]() -> Task<bool> {
                    const auto state = co_await sagas.state(db, "p1");
                    co_return state == saga::State::kStuck;
                  }));
  });
  EXPECT_TRUE(stuck);
}

class SagaGuide : public saga::RunnerTest {
 protected:
  /// Hands every event to its handler, in a transaction, as a bus does.
  Task<> deliver(sql::Database& db, saga::Runner& sagas, saga::Barrier& barrier) {
    while (!outbox_.events.empty()) {
      const Event event = outbox_.events.front();
      outbox_.events.erase(outbox_.events.begin());
      co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
        if (event.type == "Charge") co_await handle_charge(tx, barrier, outbox_, event);
        if (event.type == "Refund") co_await handle_refund(tx, barrier, outbox_, event);
        if (event.type.starts_with("Charge") && event.type != "Charge") co_await handle_answer(tx, sagas, event);
      });
    }
  }

  Outbox outbox_;
  Logistics logistics_;
};

TEST_F(SagaGuide, the_example_buys_until_the_money_is_gone_and_cancels_with_a_refund) {
  run([&]() -> Task<> {
    auto db = co_await open();
    co_await db->transaction([](sql::Transaction& tx) -> Task<> {
      co_await tx.script(
          "create table purchases (id varchar(99) primary key, status text, reason text, tracking text);"
          "create table accounts (cents integer); insert into accounts values (200);");
    });
    saga::Barrier barrier(*db);
    co_await barrier.create_tables();
    saga::Runner sagas(*db);
    co_await sagas.create_tables();
    co_await sagas.add(purchase_saga(logistics_, outbox_));
    http::Routes admin;
    co_await saga::add_admin_routes(admin, sagas);
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return sagas.run(); });
      co_await accept(*db, sagas, "p1", {.sku = "pear"});
      co_await accept(*db, sagas, "p2", {.sku = "pear"});
      co_await deliver(*db, sagas, barrier);
      co_await until(*db, sagas, "p1", saga::State::kCompleted);
      co_await until(*db, sagas, "p2", saga::State::kCancelled);
      co_await db->transaction([&](sql::Transaction& tx) { return sagas.cancel(tx, "p1", "sent back"); });
      // The shipment is cancelled by a call first.
      while (outbox_.events.empty()) co_await sleep(1ms);
      co_await deliver(*db, sagas, barrier);
      co_await until(*db, sagas, "p1", saga::State::kCancelled);
      scope.cancel();
    }).result();
    const auto rows = co_await db->query<std::string>(
        "select id || ' ' || status || ' ' || reason || ' ' || tracking from purchases order by id");
    EXPECT_EQ(rows, (std::vector<std::string>{"p1 cancelled sent back T-17", "p2 cancelled not enough money "}));
    const auto cents = co_await db->one<int>("select cents from accounts");
    EXPECT_EQ(cents, 200);
  });
}

}  // namespace
}  // namespace skerry::saga_guide
