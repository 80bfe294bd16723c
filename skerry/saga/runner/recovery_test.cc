// SPDX-License-Identifier: Apache-2.0
//
// Tests sagas whose instance stops, stalls or fails, and instances that share a database. See crash_test.cc for killed
// processes.
#include <algorithm>

#include "tests/support/fault_proxy.h"

#include "skerry/async/race.h"
#include "skerry/base/clock.h"
#include "skerry/saga/admin.h"
#include "skerry/saga/barrier.h"
#include "skerry/saga/testing/runner.h"
#include "skerry/testing/eventually.h"

namespace skerry::saga {
namespace {

using std::chrono::milliseconds;
using Strings = std::vector<std::string>;

class RunnerRecovery : public RunnerTest {
 protected:
  /// A saga of one call that waits for the event.
  static Definition<Order> waiting_definition(Shop& shop, skerry::Event& gate) {
    Definition<Order> definition("order", 1);
    definition.step("wait").run([&shop, &gate](Call<Order>& call) -> Task<> {
      co_await shop.call(call.key);
      co_await gate.wait();
    });
    definition.step("after").run([&shop](Call<Order>& call) -> Task<> { co_await shop.call(call.key); });
    return definition;
  }
  static Task<> until_called(Shop& shop, std::string key, std::ptrdiff_t times = 1) {
    co_await skerry::testing::eventually([&] { return shop.count(key) >= times; });
  }
  /// Puts back the rows that the test has copied to the table `standby`.
  static Task<> fail_over(sql::Database& db) {
    return db.transaction([](sql::Transaction& tx) {
      return tx.script("delete from skerry_saga; insert into skerry_saga select * from standby");
    });
  }
  static Task<std::int64_t> lease_end(sql::Database& db) {
    const auto lease = co_await db.one<std::int64_t>("select lease_until_ms from skerry_saga where owner is not null");
    co_return lease.value_or(0);
  }
};

TEST_F(RunnerRecovery, stopped_runner_releases_its_sagas_immediately) {
  run([&]() -> Task<> {
    auto db = co_await open();
    Shop shop;
    skerry::Event gate;
    Runner first(*db);
    co_await first.create_tables();
    co_await first.add(waiting_definition(shop, gate));
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return first.run(); });
      co_await start(*db, first, "o1");
      co_await until_called(shop, "o1/wait");
      scope.cancel();
    }).result();
    const auto leased = co_await lease_end(*db);
    EXPECT_EQ(leased, 0);
    gate.set();
    Runner second(*db);
    co_await second.add(waiting_definition(shop, gate));
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return second.run(); });
      co_await until(*db, second, "o1", State::kCompleted);
      scope.cancel();
    }).result();
    EXPECT_EQ(shop.calls(), (Strings{"o1/wait", "o1/wait", "o1/after"}));
  });
}

TEST_F(RunnerRecovery, a_call_whose_process_keeps_dying_leaves_its_saga_stuck) {
  Shop shop;
  skerry::Event gate;
  const auto call = [&shop, &gate](Call<Order>& of) -> Task<> {  // tidy: allow(capture) copied
    co_await shop.call(of.key);
    co_await gate.wait();
  };
  Definition<Order> definition("order", 1);
  definition.step("wait").run(call).retry(kFastRetry).timeout(std::chrono::hours(1));
  run_with(definition,
           [&](sql::Database& db, Runner& runner) -> Task<> {
             co_await start(db, runner, "o1");
             for (int deaths = 1; deaths <= 8; ++deaths) {
               co_await until_called(shop, "o1/wait", deaths);
               co_await db.execute("update skerry_saga set owner = 'dead', lease_until_ms = 1");
             }
             co_await until(db, runner, "o1", State::kStuck);
             EXPECT_EQ(shop.count("o1/wait"), 8);
             gate.set();
             co_await retry_saga(runner, "o1");
             co_await until(db, runner, "o1", State::kCompleted);
           },
           {.sweep = milliseconds(5)});
}

TEST_F(RunnerRecovery, repeats_a_call_whose_outcome_a_failover_has_lost) {
  Shop shop;
  skerry::Event gate;
  run_with(waiting_definition(shop, gate),
           [&](sql::Database& db, Runner& runner) -> Task<> {
             co_await start(db, runner, "o1");
             co_await until_called(shop, "o1/wait");
             co_await db.execute("create table standby as select * from skerry_saga");
             gate.set();
             co_await until(db, runner, "o1", State::kCompleted);
             co_await fail_over(db);
             co_await until(db, runner, "o1", State::kCompleted);
           },
           {.lease = milliseconds(300)});
  EXPECT_EQ(shop.calls(), (Strings{"o1/wait", "o1/after", "o1/wait", "o1/after"}));
}

TEST_F(RunnerRecovery, a_claim_that_a_failover_has_lost_does_not_pass_for_the_next) {
  Shop shop;
  skerry::Event gate;
  run_with(waiting_definition(shop, gate),
           [&](sql::Database& db, Runner& runner) -> Task<> {
             co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
               co_await runner.start(tx, "order", "o1", Order());
               co_await tx.execute("create table standby as select * from skerry_saga");
             });
             co_await until_called(shop, "o1/wait");
             const auto lost = co_await db.one<std::int64_t>("select fence from skerry_saga");
             co_await fail_over(db);
             co_await until_called(shop, "o1/wait", 2);
             const auto next = co_await db.one<std::int64_t>("select fence from skerry_saga");
             EXPECT_NE(lost, next);
           },
           {.sweep = milliseconds(5)});
}

TEST_F(RunnerRecovery, discards_result_after_lease_is_lost) {
  run([&]() -> Task<> {
    auto db = co_await open();
    Shop shop;
    Shop others_shop;
    skerry::Event gate;
    skerry::Event open_gate;
    open_gate.set();
    // This runner's clock is an hour behind, so others see its leases as expired, as if it had stalled.
    const auto late = [] {
      return std::chrono::floor<milliseconds>(std::chrono::system_clock::now() - std::chrono::hours(1));
    };
    Runner slow(*db, {.now = late});
    co_await slow.create_tables();
    co_await slow.add(waiting_definition(shop, gate));
    Runner other(*db, {.sweep = milliseconds(5)});
    co_await other.add(waiting_definition(others_shop, open_gate));
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return slow.run(); });
      co_await start(*db, slow, "o1");
      co_await until_called(shop, "o1/wait");
      scope.go([&]() { return other.run(); });
      co_await until(*db, other, "o1", State::kCompleted);
      gate.set();
      // The slow runner's loop processes this new saga after the lost saga's result.
      co_await start(*db, slow, "o2");
      co_await until(*db, other, "o2", State::kCompleted);
      scope.cancel();
    }).result();
    EXPECT_EQ(others_shop.calls()[0], "o1/wait");
    EXPECT_EQ(others_shop.calls()[1], "o1/after");
    EXPECT_EQ(shop.count("o1/wait"), 1);
    EXPECT_EQ(shop.count("o1/after"), 0);
  });
}

TEST_F(RunnerRecovery, renews_lease_during_call_to_prevent_duplicates) {
  run([&]() -> Task<> {
    auto db = co_await open();
    Shop shop;
    skerry::Event gate;
    const RunnerOptions options{.lease = milliseconds(1'500), .sweep = milliseconds(5)};
    Runner first(*db, options);
    co_await first.create_tables();
    co_await first.add(waiting_definition(shop, gate));
    Runner second(*db, options);
    co_await second.add(waiting_definition(shop, gate));
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return first.run(); });
      co_await start(*db, first, "o1");
      co_await until_called(shop, "o1/wait");
      scope.go([&]() { return second.run(); });
      const std::int64_t begun = co_await lease_end(*db);
      for (std::int64_t renewed = begun; renewed < begun + 1'500; renewed = co_await lease_end(*db)) {
        co_await sleep(milliseconds(5));
      }
      gate.set();
      co_await until(*db, first, "o1", State::kCompleted);
      scope.cancel();
    }).result();
    EXPECT_EQ(shop.count("o1/wait"), 1);
  });
}

TEST_F(RunnerRecovery, two_runners_share_the_work_and_make_no_call_twice) {
  run([&]() -> Task<> {
    auto db = co_await open();
    auto other_db = co_await databases_.open("order.db");
    Shop shop;
    const RunnerOptions options{.sweep = milliseconds(2)};
    Runner first(*db, options);
    co_await first.create_tables();
    co_await first.add(call_definition(shop));
    Runner second(*other_db, options);
    co_await second.add(call_definition(shop));
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return first.run(); });
      scope.go([&]() { return second.run(); });
      for (int i = 0; i < 40; ++i) co_await start(*db, i % 2 == 0 ? first : second, fmt::format("o{}", i));
      for (int i = 0; i < 40; ++i) co_await until(*db, first, fmt::format("o{}", i), State::kCompleted);
      scope.cancel();
    }).result();
    Strings calls = shop.calls();
    EXPECT_EQ(calls.size(), 160U);
    std::ranges::sort(calls);
    EXPECT_EQ(std::ranges::adjacent_find(calls), calls.end());
  });
}

TEST_F(RunnerRecovery, retries_failed_publish_without_blocking_other_sagas) {
  Shop shop;
  shop.answer("o1/publish", {fail(Error::unavailable("no outbox")), fail(Error::unavailable("no outbox"))});
  std::atomic<bool> is_o2_sent = false;
  Definition<Order> definition("order", 1);
  definition.step("call").run([&](Call<Order>& call) -> Task<> { co_await shop.call(call.key); });
  definition.step("publish").run([&](sql::Transaction& tx, Call<Order>& call) -> Task<> {
    if (call.saga == "o1" && shop.count(call.key) == 2 && !is_o2_sent) co_await Error::unavailable("still no outbox");
    co_await tx.execute("insert into sent (\"key\") values (?)", call.key);
    co_await shop.call(call.key);
  });
  run_with(definition, [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await start(db, runner, "o2");
    co_await sent(db, 1);
    is_o2_sent = true;
    const Strings keys = co_await sent(db, 2);
    EXPECT_EQ(keys, (Strings{"o2/publish", "o1/publish"}));
    EXPECT_EQ(shop.count("o1/call"), 1);
    EXPECT_EQ(shop.count("o1/publish"), 3);
  });
}

TEST_F(RunnerRecovery, skips_and_reports_unknown_version) {
  run([&]() -> Task<> {
    auto db = co_await open();
    Shop shop;
    Runner old_one(*db);
    co_await old_one.create_tables();
    co_await old_one.add(command_definition());
    co_await start(*db, old_one, "o1");
    Runner new_one(*db, {.sweep = milliseconds(2)});
    co_await new_one.add(call_definition(shop, 2));
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return new_one.run(); });
      const auto refused = co_await reply(*db, new_one, "o1/reserve", Reply::done()).result();
      EXPECT_EQ(refused.error().code(), Code::kUnavailable);
      co_await start(*db, new_one, "o2");
      co_await until(*db, new_one, "o2", State::kCompleted);
      scope.cancel();
    }).result();
    const SagaDetails left = co_await show_saga(new_one, "o1");
    EXPECT_FALSE(left.known);
    EXPECT_EQ(left.steps[0].attempts, 1);
    const auto applied = co_await reply(*db, old_one, "o1/reserve", Reply::done());
    EXPECT_EQ(applied, ReplyResult::kApplied);
  });
}

TEST_F(RunnerRecovery, skips_version_with_changed_steps) {
  run([&]() -> Task<> {
    auto db = co_await open();
    Runner runner(*db);
    co_await runner.create_tables();
    co_await runner.add(command_definition());
    co_await start(*db, runner, "o1");
    Definition<Order> changed = command_definition();
    changed.step("more").run([](Call<Order>&) -> Task<> { co_return; });
    Runner other(*db);
    co_await other.add(changed);
    const auto refused = co_await reply(*db, other, "o1/reserve", Reply::done()).result();
    EXPECT_EQ(refused.error().code(), Code::kUnavailable);
  });
}

TEST_F(RunnerRecovery, two_versions_coexist_and_new_sagas_use_latest) {
  Shop shop;
  Definition<Order> second("order", 2);
  second.step("only").run([&](Call<Order>& call) -> Task<> { co_await shop.call(call.key); });
  run([&]() -> Task<> {
    auto db = co_await open();
    Runner before(*db);
    co_await before.create_tables();
    co_await before.add(call_definition(shop, 1));
    co_await start(*db, before, "o1");
    Runner runner(*db);
    co_await runner.add(call_definition(shop, 1));
    co_await runner.add(second);
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() { return runner.run(); });
      co_await start(*db, runner, "o2");
      co_await until(*db, runner, "o1", State::kCompleted);
      co_await until(*db, runner, "o2", State::kCompleted);
      scope.cancel();
    }).result();
    EXPECT_EQ(shop.calls().size(), 5U);
    EXPECT_EQ(shop.count("o2/only"), 1);
  });
}

TEST_F(RunnerRecovery, saga_that_is_cancelled_while_it_has_no_runner_still_ends) {
  run([&]() -> Task<> {
    auto db = co_await open();
    Shop shop;
    skerry::Event gate;
    Runner runner(*db);
    co_await runner.create_tables();
    co_await runner.add(waiting_definition(shop, gate));
    co_await start(*db, runner, "o1");
    co_await race(runner.run(), until_called(shop, "o1/wait"));
    co_await db->transaction([&](sql::Transaction& tx) { return runner.cancel(tx, "o1", "not needed"); });
    gate.set();
    co_await race(runner.run(), until(*db, runner, "o1", State::kCancelled));
  });
}

class SagasOnPostgres : public RunnerRecovery {
 protected:
  SagasOnPostgres() {
    if (sql::TestDatabases::configured_engine() != sql::Engine::kMysql) databases_.use(sql::Engine::kPostgres);
  }
};

TEST_F(SagasOnPostgres, idle_instance_runs_the_sagas_that_a_busy_instance_started) {
  Shop busy_shop;
  Shop idle_shop;
  skerry::Event gate;
  run_with(waiting_definition(idle_shop, gate),
           [&](sql::Database&, Runner&) -> Task<> {
             auto db = co_await open();
             Runner busy(*db, {.max_active = 2});
             co_await busy.add(waiting_definition(busy_shop, gate));
             for (int i = 0; i < 5; ++i) co_await start(*db, busy, fmt::format("o{}", i));
             co_await race(busy.run(), skerry::testing::eventually([&] {
                             return busy_shop.calls().size() == 2 && idle_shop.calls().size() == 3;
                           }));
             for (const std::string& key : busy_shop.calls()) EXPECT_EQ(idle_shop.count(key), 0);
           },
           {.sweep = std::chrono::hours(1), .max_active = 3});
}

TEST_F(SagasOnPostgres, sagas_that_a_frozen_instance_has_locked_hold_up_no_others) {
  run([&]() -> Task<> {
    auto db = co_await open();
    auto frozen = co_await open();
    Shop shop;
    Runner runner(*db);
    co_await runner.create_tables();
    co_await runner.add(call_definition(shop));
    constexpr int kLocked = 12;  // more than the pool has connections
    for (int i = 0; i < kLocked; ++i) co_await start(*db, runner, fmt::format("o{}", i));
    co_await start(*db, runner, "free");
    co_await frozen->transaction({.attempts = 1}, [&](sql::Transaction& tx) -> Task<> {
      for (int i = 0; i < kLocked; ++i) co_await runner.retry(tx, fmt::format("o{}", i));
      co_await race(runner.run(), until(*db, runner, "free", State::kCompleted));
    });
    EXPECT_EQ(shop.calls().size(), 4U);
    co_await race(runner.run(), until(*db, runner, "o0", State::kCompleted));
  });
}

TEST_F(SagasOnPostgres, saga_continues_after_a_commit_that_was_not_confirmed) {
  conformance::FaultProxy proxy(sql::PostgresServer::shared().port());
  Shop shop;
  Definition<Order> definition("order", 1);
  // The update runs in the transaction that starts the second step, so that commit is the next one.
  std::atomic<bool> armed = false;
  definition.step("first").run([&](Call<Order>& call) -> Task<> {
    call.update([&](Order&) {
      if (!armed.exchange(true)) proxy.drop_reply_to("commit");
    });
    co_await shop.call(call.key);
  });
  definition.step("second").run([&](Call<Order>& call) -> Task<> { co_await shop.call(call.key); }).retry(kFastRetry);
  run([&]() -> Task<> {
    sql::DatabaseOptions options = databases_.options("order.db");
    options.url = sql::PostgresServer::url_at(fmt::format("127.0.0.1:{}", proxy.port()));
    options.postgres.max_connections = 1;
    options.postgres.session_state = false;  // sends the text of every statement
    auto db = co_await sql::Database::open(options);
    Runner runner(*db);
    co_await runner.create_tables();
    co_await runner.add(definition);
    co_await start(*db, runner, "o1");
    co_await race(runner.run(), until(*db, runner, "o1", State::kCompleted));
  });
  EXPECT_GT(proxy.accepted_connections(), 1U);
  EXPECT_EQ(shop.calls(), (Strings{"o1/first", "o1/second"}));
}

TEST_F(SagasOnPostgres, leases_follow_the_clock_of_the_server) {
  run([&]() -> Task<> {
    auto setup = co_await open();
    // With this schema ahead of pg_catalog, the server's clock is a day ahead of this machine's.
    co_await setup->execute("create schema ahead");
    co_await setup->execute(
        "create function ahead.clock_timestamp() returns timestamptz "
        "return pg_catalog.clock_timestamp() + interval '1 day'");
    auto db =
        co_await sql::Database::open({.url = databases_.options("").url + "?options=-csearch_path%3Dahead,pg_catalog"});
    Shop shop;
    skerry::Event gate;
    Runner runner(*db);
    co_await runner.create_tables();
    co_await runner.add(waiting_definition(shop, gate));
    co_await start(*db, runner, "o1");
    std::int64_t end = 0;
    co_await race(runner.run(), skerry::testing::eventually([&]() -> Task<bool> {
                    end = co_await lease_end(*db);
                    co_return end != 0;
                  }));
    EXPECT_TRUE(Time(milliseconds(end)) > system_now() + std::chrono::hours(23));
  });
}

TEST_F(SagasOnPostgres, concurrent_duplicates_take_effect_once_at_any_isolation) {
  run_with(command_definition(), [&](sql::Database& db, Runner& runner) -> Task<> {
    Barrier barrier(db);
    co_await barrier.create_tables();
    for (const sql::Isolation isolation : {sql::Isolation::kReadCommitted, sql::Isolation::kSerializable}) {
      const std::string id = random_id();
      const std::vector<std::function<Task<>(sql::Transaction&)>> duplicates{
          [&](sql::Transaction& tx) -> Task<> {  // tidy: allow(capture) the vector keeps it
            (void)co_await runner.start(tx, "order", id, Order()).result();
          },
          [&](sql::Transaction& tx) -> Task<> {
            co_await barrier.once(tx, id + "/reserve", [&]() -> Task<Reply> {
              co_await tx.execute("insert into sent (\"key\") values ('work')");
              co_return Reply::refused("not UTF-8: \xff");
            });
          },
          [&](sql::Transaction& tx) -> Task<> { co_await runner.reply(tx, id + "/reserve", Reply::done()); }};
      for (const auto& body : duplicates) {
        co_await with_scope([&](Scope& scope) -> Task<> {
          for (int i = 0; i < 8; ++i) scope.go([&] { return db.transaction({.isolation = isolation}, body); });
          co_return;
        });
      }
      const Strings keys = co_await sent(db, 3);
      EXPECT_EQ(keys, (Strings{id + "/reserve", "work", id + "/charge"}));
      co_await db.execute("delete from sent");
    }
  });
}

}  // namespace
}  // namespace skerry::saga
