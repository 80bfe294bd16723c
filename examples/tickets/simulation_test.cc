// SPDX-License-Identifier: Apache-2.0
#include "examples/tickets/tickets.h"

#include "skerry/simulator/explore.h"

namespace tickets {
namespace {

using namespace skerry;

sim::System ticket_sale() {
  sim::System system;
  system.service("order", set_up_order);
  system.service("stock", set_up_stock, {.instances = 2});
  system.service("payment", set_up_payment);
  system.service("board", set_up_board);

  system.users(10, [](sim::World& world, int user) -> Task<> {
    co_await world.post("http://order/orders", to_json(Order{user}));
  });

  // Checked after every commit.
  system.always("free plus reserved seats is constant", [](sim::World& world) {
    EXPECT_EQ(world.number("stock", "select free + (select count(*) from reservations where seats) from hall"), 100);
  });
  // Has two simulated minutes to become true once the faults have ended.
  system.eventually("each seat is paid once", [](sim::World& world) {
    EXPECT_EQ(world.query<int>("stock", "select id from reservations where seats order by id"),
              world.query<int>("payment", "select order_id from charges where paid order by order_id"));
  });
  return system;
}

TEST(Tickets, survive_bad_days) { sim::explore(ticket_sale()); }

sim::System whole_sale() {
  sim::System system = ticket_sale();
  system.release("order", set_up_next_order);

  system.users(6, [](sim::World& world, int user) -> Task<> {
    co_await world.put("http://stock/price", to_json(Price{2100 + user}));
  });
  system.users(6, [](sim::World& world, int) -> Task<> { co_await world.get("http://board/price"); });
  system.eventually("the board shows the price", [](sim::World& world) -> Task<> {
    const http::Response shown = co_await world.get("http://board/price");
    EXPECT_EQ(shown.body.bytes(), to_json(world.query<Price>("stock", "select cents from hall").at(0)));
  });
  system.eventually("the board counts each order", [](sim::World& world) {
    EXPECT_EQ(world.number("board", "select placed from totals"), world.number("order", "select count(*) from orders"));
  });
  system.eventually("the board shows no order as open", [](sim::World& world) {
    EXPECT_EQ(world.query<int>("board", "select id from board where state = 'open'"), std::vector<int>());
  });
  return system;
}

bool is_long_form() { return process_variable("SKERRY_LONG_TESTS").has_value(); }

// MISTAKE=4 plants the fourth mistake.
TEST(Tickets, survive_a_release_and_new_prices) {
  planted = static_cast<Mistake>(std::stoi(process_variable("MISTAKE").value_or("0")));
  sim::explore(whole_sale(), {.seeds = is_long_form() || planted != Mistake::kNone ? 100U : 20U});
}

/// The short form skips the seeds before `likely_seed`.
void expect_found(Mistake mistake, std::string_view rule, std::uint64_t likely_seed = 1) {
  planted = mistake;
  const sim::Report found = sim::search(whole_sale(), {.seeds = 2'000, .first_seed = is_long_form() ? 1 : likely_seed});
  planted = Mistake::kNone;
  ASSERT_EQ(found.broken, rule) << found.text;
  fmt::print("After {} runs: {}\n", found.runs, found.schedule);
  EXPECT_LE(found.faults, 3);
  const sim::Report corrected = sim::search(whole_sale(), {.replay = found.schedule});
  EXPECT_TRUE(corrected.passed()) << corrected.text;
}

TEST(Mistake, publish_outside_the_transaction) {
  expect_found(Mistake::kPublishOutsideTransaction, "the board counts each order");
}
TEST(Mistake, handler_not_idempotent) { expect_found(Mistake::kHandlerNotIdempotent, "no event takes effect twice"); }
TEST(Mistake, missing_compensation) { expect_found(Mistake::kMissingCompensation, "each seat is paid once"); }
TEST(Mistake, charge_without_a_key) { expect_found(Mistake::kChargeWithoutKey, "each seat is paid once"); }
TEST(Mistake, lost_update) { expect_found(Mistake::kLostUpdate, "free plus reserved seats is constant"); }
TEST(Mistake, reliance_on_order) { expect_found(Mistake::kRelianceOnOrder, "the board shows no order as open"); }
TEST(Mistake, stale_cache_fill) { expect_found(Mistake::kStaleCacheFill, "the board shows the price", 170); }
TEST(Mistake, breaking_migration) { expect_found(Mistake::kBreakingMigration, "every statement fits the schema"); }

}  // namespace
}  // namespace tickets
