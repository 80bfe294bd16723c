// SPDX-License-Identifier: Apache-2.0
//
// Tests for commands that cannot travel, and for the deadline that limits the wait.
#include "skerry/async/race.h"
#include "skerry/durable/internal/receipt.h"
#include "skerry/saga/runner/state.h"
#include "skerry/saga/testing/runner.h"
#include "skerry/saga/testing/sagas.h"

namespace skerry::saga {
namespace {

using namespace std::chrono_literals;

TEST(SagaTransit, ten_minutes_without_a_broker_cost_no_attempt) {
  Driven saga(shop_plan());
  saga.start();
  saga.transit.broker_delays_replies = true;
  for (const Time end = saga.now() + 10min; saga.now() < end;) ASSERT_EQ(saga.next_timer(), Effects{});
  EXPECT_EQ(saga.step("reserve").state, StepState::kRunning);
  saga.transit.broker_delays_replies = false;
  saga.next_timer();
  EXPECT_EQ(saga.next_timer(), Effects{"run reserve"});
  EXPECT_EQ(saga.step("reserve").attempts, 2);
}

TEST(SagaTransit, the_deadline_cancels_a_saga_that_waits_for_the_broker) {
  Plan plan = shop_plan();
  plan.deadline = 1'500ms;
  Driven saga(plan);
  const Time started = saga.now();
  saga.start();
  saga.transit.broker_delays_replies = true;
  saga.next_timer();
  saga.next_timer();
  EXPECT_EQ(saga.now() - started, 1'500ms);
  EXPECT_EQ(saga.progress().reason, "the saga's deadline has passed");
  EXPECT_EQ(saga.next_timer(), Effects{"compensate reserve 1"});
  for (int i = 0; i < 5; ++i) EXPECT_EQ(saga.next_timer(), Effects{});
  EXPECT_EQ(saga.done("reserve", 1), Effects{"ended cancelled"});
}

TEST(SagaTransit, the_deadline_spares_a_saga_that_has_completed_or_is_stuck) {
  Plan plan{"order", 1, {command_step("reserve", 0)}, 1min};
  plan.steps[0].retry.max_attempts = 1;
  plan.steps[0].when_exhausted = WhenExhausted::kStick;
  for (const auto end : {&Driven::done, &Driven::failed}) {
    Driven saga(plan);
    saga.start();
    (saga.*end)("reserve", 0);
    EXPECT_EQ(next_due(saga.progress()), std::nullopt);
  }
  plan.deadline = 0ms;
  EXPECT_FALSE(plan.validate());
}

TEST(SagaTransit, an_overdue_saga_starts_no_call) {
  Plan plan = shop_plan(call_step);
  plan.deadline = 1min;
  Progress progress = new_progress(plan);
  apply(plan, progress, {EventKind::kStart}, {.now = Time()});
  const Applied claimed = apply(plan, progress, {EventKind::kClaim}, {.now = Time(2min), .may_call = true});
  EXPECT_EQ(claimed.effects, std::vector{Effect{Effect::Kind::kEnded}});
}

using RunnerTransit = RunnerTest;

TEST_F(RunnerTransit, a_command_times_out_only_after_it_has_left_the_outbox) {
  Definition<Order> order("order", 1);
  order.step("reserve").timeout(5ms).retry({.max_attempts = 1}).run([](sql::Transaction& tx, Call<Order>& call) {
    return durable::add_to_outbox(tx, durable::kEventOutbox,
                                  {"insert into skerry_outbox (saga) values (?)", sql::values(call.saga)});
  });
  run_with(order, [](sql::Database& db, Runner& runner) -> Task<> {
    co_await sql::create_test_tables(db, "create table skerry_outbox (position {serial}, saga text) {strict}");
    co_await start(db, runner, "unsent");
    co_await start(db, runner, "sent");
    co_await db.execute("delete from skerry_outbox where saga = 'sent'");
    co_await until(db, runner, "sent", State::kCancelled);
    std::set<std::int64_t> timers;
    co_await skerry::testing::eventually([&]() -> Task<bool> {
      timers.insert(co_await db.exactly_one<std::int64_t>("select due_ms from skerry_saga where id = 'unsent'"));
      co_return timers.size() > 3;
    });
    co_await db.execute("delete from skerry_outbox");
    co_await until(db, runner, "unsent", State::kCancelled);
  });
}

TEST_F(RunnerTransit, timers_and_leases_from_before_the_clock_was_set_back_keep_their_length) {
  Definition<Order> order("order", 1);
  order.step("reserve").timeout(5ms).retry({.max_attempts = 1}).run([](sql::Transaction&, Call<Order>&) -> Task<> {
    co_return;
  });
  run([&]() -> Task<> {
    const auto db = co_await open();
    const Time later = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now()) + 2h;
    Runner before(*db, {.now = [later] { return later; }});
    Runner after(*db, {.lease = 300ms});
    co_await before.create_tables();
    co_await before.add(order);
    co_await after.add(order);
    for (const char* id : {"waiting", "leased"}) co_await start(*db, before, id);
    co_await db->execute("update skerry_saga set owner = 'crashed', lease_until_ms = due_ms where id = 'leased'");
    for (const char* id : {"waiting", "leased"}) co_await race(after.run(), until(*db, after, id, State::kCancelled));
  });
}

}  // namespace
}  // namespace skerry::saga
