// SPDX-License-Identifier: Apache-2.0
//
// The whole shop of skerry.yaml, behind its gateway, on bad days (docs/build/simulation.md).
#include <cstdlib>

#include "examples/shop/set_up.h"

#include "skerry/async/sleep.h"
#include "skerry/process/options.h"
#include "skerry/simulator/explore.h"

namespace shop {
namespace {

using namespace std::chrono_literals;
using skerry::sleep;
using skerry::Task;
using skerry::sim::World;
using Ids = std::vector<std::string>;

struct Receipt {
  std::string order_id;
};
BOOST_DESCRIBE_STRUCT(Receipt, (), (order_id))

constexpr int kOrders = 20;
constexpr const char* kGoods =
    "select sum(stock) + (select coalesce(sum(quantity), 0) from reservation_items join reservations using (order_id) "
    "where state != 'released') from products where sku <= 'SKU-0003'";
constexpr const char* kMoney =
    "select sum(balance_cents) + (select coalesce(sum(amount_cents), 0) from payments where refunded = 0) from "
    "accounts";

/// What the shop had at the start, and what it has told its buyers.
struct Books {
  std::int64_t goods = 0;
  std::int64_t money = 0;
  Ids accepted;
  Ids cancelled;
};

// One buyer has no money, one lives out of reach, one wants more than there is, and some change their minds.
Task<> buy(World& world, int buyer, Books* books) {
  const int user = buyer == 0 ? 551 : buyer == 1 ? 576 : buyer;
  const std::string order = fmt::format(R"({{"user_id":"u{}","items":[{{"sku":"SKU-000{}","quantity":{}}}]}})", user,
                                        1 + buyer % 3, buyer == 2 ? 99 : 2);
  const auto key = skerry::sim::Headers().with("idempotency-key", fmt::format("buyer-{}", buyer));
  skerry::http::Response response = co_await world.post("/api/orders", order, key);
  for (int retry = 1; retry <= 3 && response.status >= 500; ++retry) {
    co_await sleep(retry * 1s);
    response = co_await world.post("/api/orders", order, key);
  }
  if (response.status >= 300) co_return;
  const std::string id = (co_await skerry::parse_json<Receipt>(response.body.bytes())).order_id;
  books->accepted.push_back(id);
  if (buyer % 7 != 6) co_return;
  response = co_await world.post("/api/orders/" + id + "/cancel");
  if (response.status < 300) books->cancelled.push_back(id);
}

void expect_whole_orders(World& world) {
  const auto ids = [&](const char* service, std::string_view rows) {
    return world.query<std::string>(service, fmt::format("select order_id from {} order by order_id", rows));
  };
  EXPECT_EQ(ids("order", "orders where state not in ('completed', 'cancelled')"), Ids());
  const Ids completed = ids("order", "orders where state = 'completed'");
  EXPECT_EQ(ids("inventory", "reservations where state != 'released'"), completed);
  EXPECT_EQ(ids("inventory", "reservations where state = 'held'"), Ids());
  EXPECT_EQ(ids("payment", "payments where refunded = 0"), completed);
  EXPECT_EQ(ids("points", "grants where revoked = 0"), completed);
  EXPECT_EQ(ids("logistics", "shipments where cancelled = 0"), completed);
  EXPECT_EQ(ids("order", "orders where state = 'completed' and order_id in (select order_id from sent_mails)"),
            completed);
}

void explore_shop(std::string_view mode, const std::string& database = {}) {
  ::setenv("SHOP_DATA", SHOP_FOLDER "/data", 1);  // NOLINT(concurrency-mt-unsafe): the test has one thread
  Books books;
  skerry::sim::System system(
      {.project_file = SHOP_FOLDER "/skerry.yaml", .max_clock_error = std::chrono::hours(6), .few_descriptors = true});
  const skerry::sim::SimulatedServiceOptions options{.environment = {{"SKERRY_DATABASE", database}}};
  system.service("user", set_up_user, options);
  system.service("inventory", set_up_inventory, options);
  system.service("payment", set_up_payment, options);
  system.service("points", set_up_points, options);
  system.service("logistics", set_up_logistics, options);
  system.service("order", set_up_order, options);
  system.prepare([&](World& world) -> Task<> {
    co_await world.configure({.group = "shop", .data_id = "order"}, fmt::format(R"({{"mode":"{}"}})", mode));
    books.goods = world.number("inventory", kGoods);
    books.money = world.number("payment", kMoney);
  });
  // Without faults, an order must succeed, or the rules below would hold for a shop that sells nothing.
  system.prepare([&](World& world) -> Task<> {
    co_await buy(world, kOrders + 1, &books);
    EXPECT_EQ(books.accepted.size(), 1U);
  });
  system.users(kOrders, [&](World& world, int buyer) { return buy(world, buyer, &books); });

  system.always("stock plus sold is constant",
                [&](World& world) { EXPECT_EQ(world.number("inventory", kGoods), books.goods); });
  system.eventually("no money is made or lost",
                    [&](World& world) { EXPECT_EQ(world.number("payment", kMoney), books.money); });
  system.eventually("each order is done everywhere or nowhere", expect_whole_orders);
  system.eventually("the shop keeps its word", [&](World& world) {
    const char* query = "select count(*) from orders where order_id = ? and state like ?";
    EXPECT_EQ(world.number("order", query, books.accepted.front(), "completed"), 1);
    for (const std::string& id : books.accepted) EXPECT_EQ(world.number("order", query, id, "%"), 1) << id;
    for (const std::string& id : books.cancelled) EXPECT_EQ(world.number("order", query, id, "cancelled"), 1) << id;
    EXPECT_EQ(world.number("order", "select count(*) - count(distinct user_id) from orders where state = 'completed'"),
              0);
  });
  const unsigned few = database.empty() ? 10 : 3;
  skerry::sim::explore(system, {.seeds = skerry::process_variable("SKERRY_LONG_TESTS") ? 40 : few});
}

TEST(Shop, by_calls) { explore_shop("sync"); }
TEST(Shop, by_events) { explore_shop("events"); }
// A simulation never connects to these addresses.
TEST(Shop, by_calls_on_postgres) { explore_shop("sync", "postgres://db.example/shop"); }
TEST(Shop, by_events_on_postgres) { explore_shop("events", "postgres://db.example/shop"); }
TEST(Shop, by_events_on_mysql) { explore_shop("events", "mysql://db.example"); }

}  // namespace
}  // namespace shop
