// SPDX-License-Identifier: Apache-2.0
#include "examples/tickets/tickets.h"

#include "skerry/cache/cache.h"

namespace tickets {
namespace {

using namespace skerry;

Task<> show_order(sql::Executor& sql, Order order) {
  co_await sql.execute("insert into board values (?, 'open') on conflict do nothing", order.id);
  co_await sql.execute("update totals set placed = placed + 1");
}

Task<> show_end(OrderEnded ended, sql::Transaction& tx) {
  if (planted == Mistake::kRelianceOnOrder) {
    co_await tx.execute("update board set state = ? where id = ?", ended.state, ended.id);
  } else {
    co_await tx.execute("insert into board values (?, ?) on conflict (id) do update set state = excluded.state",
                        ended.id, ended.state);
  }
}

Task<Price> fetch_price(Service& app) {
  http::Response response = co_await app.http_client().get("http://stock/price");
  if (response.status != 200) co_return Error::unavailable("stock answered {}", response.status);
  co_return co_await parse_json<Price>(co_await response.body.read_all(1024));
}

void cache_price_by_hand(Service& app) {
  const auto cached = std::make_shared<std::optional<Price>>();
  app.get("/price", [&app, cached]() -> Task<Price> {
    if (!*cached) *cached = co_await fetch_price(app);
    co_return **cached;
  });
  app.subscribe<Price>("prices", [cached](Price) -> Task<> { co_return cached->reset(); });
}

void cache_price(Service& app) {
  const auto prices = cache::Cache<Price>::make({.name = "prices", .ttl = std::chrono::hours(1)}).value();
  app.get("/price", [&app, prices] { return prices.get("seat", [&app] { return fetch_price(app); }); });
  app.subscribe<Price>("prices", [prices](Price) { return prices.invalidate("seat"); });
}

}  // namespace

void set_up_board(Service& app) {
  sql::Database& db =
      app.database({"create table board (id integer primary key, state text not null);"
                    "create table totals (placed integer not null); insert into totals values (0)"});
  if (planted == Mistake::kHandlerNotIdempotent) {
    app.subscribe<Order>("orders.placed", [&db](Order order) { return show_order(db, order); });
  } else {
    app.subscribe<Order>("orders.placed", [](Order order, sql::Transaction& tx) { return show_order(tx, order); });
  }
  app.subscribe<OrderEnded>("orders.ended", show_end);
  if (planted == Mistake::kStaleCacheFill) return cache_price_by_hand(app);
  cache_price(app);
}

}  // namespace tickets
