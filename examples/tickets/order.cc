// SPDX-License-Identifier: Apache-2.0
#include "examples/tickets/tickets.h"

#include "skerry/base/ids.h"
#include "skerry/saga/runner.h"

namespace tickets {
namespace {

using namespace skerry;
using Call = saga::Call<Order>;

constexpr const char* kOrders = "create table orders (id integer primary key, state text not null)";

Task<> post(Service& app, std::string url, std::string json) {
  const http::Response response = co_await app.http_client().post(url, std::move(json), "application/json");
  if (response.status == 429 || response.status >= 500)
    co_await Error::unavailable("{} answered {}", url, response.status);
  if (response.status >= 400) co_await Error::failed_precondition("{} refused", url);
}

saga::Definition<Order> purchase(Service& app, std::string state_column) {
  saga::Definition<Order> steps("purchase", 1);
  auto& reserve = steps.step("reserve");
  reserve.run([&app](Call& call) { return post(app, "http://stock/reserve", to_json(call.data)); });
  if (planted != Mistake::kMissingCompensation) {
    reserve.compensate([&app](Call& call) { return post(app, "http://stock/release", to_json(call.data)); });
  }
  auto& charge = steps.step("charge");
  charge.run([&app](Call& call) {
    const std::string key = planted == Mistake::kChargeWithoutKey ? random_id() : call.key;
    return post(app, "http://payment/charge", to_json(Charge{key, call.data.id}));
  });
  charge.compensate(
      [&app](Call& call) { return post(app, "http://payment/refund", to_json(Charge{call.step_key, call.data.id})); });
  steps.on_end([&app, update = "update orders set " + std::move(state_column) + " = ? where id = ?"](
                   sql::Transaction& tx, saga::Ended<Order> ended) -> Task<> {
    const OrderEnded event{ended.data.id, std::string(saga::state_name(ended.state))};
    co_await tx.execute(update, event.state, event.id);
    co_await app.publish(tx, "orders.ended", event, ended.saga);
  });
  return steps;
}

void take_orders(Service& app, sql::Database& db, const std::string& state_column) {
  const auto sagas = std::make_shared<saga::Runner>(db);
  app.on_start([&app, sagas, state_column]() -> Task<> {
    co_await sagas->create_tables();
    co_await sagas->add(purchase(app, state_column));
  });
  app.background("sagas", [sagas] { return sagas->run(); });

  const std::string insert = "insert into orders (id, " + state_column + ") values (?, 'open') on conflict do nothing";
  app.post("/orders", [&app, &db, sagas, insert](http::FromJson<Order> order) -> Task<> {
    const std::string key = std::to_string(order->id);
    const bool is_new = co_await db.transaction([&](sql::Transaction& tx) -> Task<bool> {
      if (co_await tx.execute(insert, order->id) == 0) co_return false;
      co_await sagas->start(tx, "purchase", key, *order);
      if (planted != Mistake::kPublishOutsideTransaction) co_await app.publish(tx, "orders.placed", *order, key);
      co_return true;
    });
    if (is_new && planted == Mistake::kPublishOutsideTransaction) co_await app.publish("orders.placed", *order, key);
  });
}

}  // namespace

void set_up_order(Service& app) { take_orders(app, app.database({kOrders}), "state"); }

void set_up_next_order(Service& app) {
  if (planted == Mistake::kBreakingMigration) {
    take_orders(app, app.database({kOrders, "alter table orders rename column state to status"}), "status");
  } else {
    take_orders(app, app.database({kOrders, "alter table orders add column status text"}), "state");
  }
}

}  // namespace tickets
