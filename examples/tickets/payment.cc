// SPDX-License-Identifier: Apache-2.0
#include "examples/tickets/tickets.h"

namespace tickets {

using namespace skerry;

void set_up_payment(Service& app) {
  sql::Database& db = app.database({"create table charges (key text primary key, order_id integer, paid integer)"});

  app.post("/charge", [&db](http::FromJson<Charge> charge) -> Task<> {
    if (charge->order % 5 == 0) co_await Error::failed_precondition("the card was declined");
    co_await db.execute("insert into charges values (?, ?, 1) on conflict do nothing", charge->key, charge->order);
  });
  app.post("/refund", [&db](http::FromJson<Charge> charge) -> Task<> {
    co_await db.execute("insert into charges values (?, ?, 0) on conflict (key) do update set paid = 0", charge->key,
                        charge->order);
  });
}

}  // namespace tickets
