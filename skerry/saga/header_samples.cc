// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include <boost/describe/class.hpp>

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "skerry/events/outbox.h"
#include "skerry/saga/admin.h"
#include "skerry/saga/barrier.h"
#include "skerry/saga/definition.h"
#include "skerry/saga/reply.h"
#include "skerry/saga/runner.h"
#include "skerry/saga/saga_state_machine.h"

namespace skerry::saga::samples {

using namespace std::chrono_literals;

// Replaces Service, which is in a higher layer.
struct App {
  void background(std::string name, std::function<Task<>()> task);
  http::Routes& admin_routes();
  sql::Database& database();
};

// Has the interface of a generated protobuf message.
struct Message {
  bool SerializeToString(std::string* bytes) const;
  bool ParseFromString(const std::string& bytes);
  std::string GetTypeName() const;
  std::string key() const;
  std::string sku() const;
  std::string order_id() const;
  std::string reason() const;
  int quantity() const;
  bool paid() const;
};

struct Order {
  std::vector<std::string> items;
};
BOOST_DESCRIBE_STRUCT(Order, (), (items))

struct Stock {
  Task<> reserve(std::string key, std::vector<std::string> items);
  Task<> release(std::string key);
  Task<int> left(sql::Transaction& tx, std::string sku);
  Task<> take(sql::Transaction& tx, std::string sku, int quantity);
};
Message charge_command(const std::string& key, const Order& order);
Message reserved(const std::string& key, const Reply& reply);
Task<> add_points(Call<Order>& call);
Task<> remove_points(Call<Order>& call);
Task<> ship(Call<Order>& call);
Task<> cancel_shipment(Call<Order>& call);
void perform(const Effect& effect);

saga::Definition<Order> order_saga(Stock& stock, events::Outbox& outbox) {
  saga::Definition<Order> order("order", 1);
  order
      .step("reserve")  // a call
      .run([&](saga::Call<Order>& call) -> Task<> { co_await stock.reserve(call.key, call.data.items); })
      .compensate([&](saga::Call<Order>& call) -> Task<> { co_await stock.release(call.step_key); })
      .timeout(5s);
  order
      .step("charge")  // a command, answered by a reply
      .run([&](sql::Transaction& tx, saga::Call<Order>& call) -> Task<> {
        co_await outbox.publish(tx, charge_command(call.key, call.data), call.saga);
      });
  order.step("points").run(add_points).compensate(remove_points);
  order.beside("logistics").run(ship).compensate(cancel_shipment);  // runs in parallel with "points"
  order.on_end([](sql::Transaction& tx, saga::Ended<Order> ended) -> Task<> {
    co_await tx.execute("update orders set status = ? where id = ?", saga::state_name(ended.state), ended.saga);
  });
  return order;
}

Task<> run(App& app, Stock& stock, events::Outbox& outbox, std::string id, Order order) {
  sql::Database& db = app.database();
  auto sagas = std::make_shared<saga::Runner>(db);
  co_await sagas->create_tables();
  co_await sagas->add(order_saga(stock, outbox));  // skerry/saga/definition.h
  app.background("sagas", [sagas] { return sagas->run(); });

  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {  // starts atomically with the order
    co_await tx.execute("insert into orders values (?, 'accepted')", id);
    co_await sagas->start(tx, "order", id, order);
  });

  co_await saga::add_admin_routes(app.admin_routes(), *sagas);
}

Task<> reply(std::shared_ptr<Runner> sagas, sql::Transaction& tx, Message paid, Message event) {
  // In the reply's event handler, using the handler's transaction:
  co_await sagas->reply(tx, paid.key(), saga::Reply::done());

  const Reply reply = event.paid() ? Reply::done() : Reply::refused(event.reason());
  co_await sagas->reply(tx, event.key(), reply);
}

Task<> participate(Barrier& barrier, sql::Transaction& tx, Stock& stock, events::Outbox& outbox, Message command) {
  // handles a command, which may come twice, late, or after its own compensation
  const saga::Reply reply = co_await barrier.once(tx, command.key(), [&]() -> Task<saga::Reply> {
    if (co_await stock.left(tx, command.sku()) < command.quantity()) co_return saga::Reply::refused("no stock");
    co_await stock.take(tx, command.sku(), command.quantity());
    co_return saga::Reply::done();
  });
  co_await outbox.publish(tx, reserved(command.key(), reply), command.order_id());
}

void advance(const Plan& plan, Progress& progress, std::size_t step, Time now) {
  const Applied applied = apply(plan, progress, {EventKind::kDone, step}, {.now = now, .may_call = true});
  for (const Effect& effect : applied.effects) perform(effect);
}

}  // namespace skerry::saga::samples
