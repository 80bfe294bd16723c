// SPDX-License-Identifier: Apache-2.0
#include "examples/tickets/tickets.h"

#include "skerry/async/sync.h"

namespace tickets {

using namespace skerry;

void set_up_stock(Service& app) {
  sql::Database& db =
      app.database({"create table hall (free integer not null, cents integer not null);"
                    "insert into hall values (100, 2000);"
                    "create table reservations (id integer primary key, seats integer not null)"});
  const auto mutex = std::make_shared<Mutex>();

  app.post("/reserve", [&db, mutex](http::FromJson<Order> order) -> Task<> {
    const auto only_in_this_instance = co_await mutex->lock();
    const int free = co_await db.exactly_one<int>("select free from hall");
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      if (co_await tx.execute("insert into reservations values (?, 1) on conflict do nothing", order->id) == 0)
        co_return;
      if (planted == Mistake::kLostUpdate) {
        co_await tx.execute("update hall set free = ?", free - 1);
      } else {
        co_await tx.execute("update hall set free = free - 1");
      }
    });
  });

  // The row stays, so that a reservation that arrives late takes no seat.
  app.post("/release", [&db, mutex](http::FromJson<Order> order) -> Task<> {
    const auto only_in_this_instance = co_await mutex->lock();
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const auto seats = co_await tx.one<int>("select seats from reservations where id = ?", order->id);
      co_await tx.execute("update hall set free = free + ?", seats.value_or(0));
      co_await tx.execute("insert into reservations values (?, 0) on conflict (id) do update set seats = 0", order->id);
    });
  });

  app.get("/price", [&db] { return db.exactly_one<Price>("select cents from hall"); });
  app.put("/price", [&app, &db](http::FromJson<Price> price) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("update hall set cents = ?", price->cents);
      co_await app.publish(tx, "prices", *price);
    });
  });
}

}  // namespace tickets
