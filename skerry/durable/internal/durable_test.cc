// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/durable/internal/alarm.h"
#include "skerry/durable/internal/housekeeping.h"
#include "skerry/durable/internal/retention.h"
#include "skerry/durable/internal/shard_leases.h"
#include "skerry/sql/internal/database_clock.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/testing/eventually.h"

namespace skerry::durable {
namespace {

using namespace std::chrono_literals;
using skerry::testing::eventually;

class Durable : public ::testing::Test {
 protected:
  void run(const std::function<Task<>(sql::Database&)>& body) {
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&]() -> Task<> {
      const auto db = co_await databases_.open("work.db");
      co_await sql::create_test_tables(
          *db, "create table chores (id {int64} primary key, owner {name}, due {int64}) {strict}");
      co_await with_timeout(60s, body(*db));
    });
    EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
  }
  static sql::Statement add(int id) { return {"insert into chores values (?, '', ?)", sql::values(id, id)}; }
  static Task<std::vector<int>> ids(sql::Database& db) { return db.query<int>("select id from chores order by id"); }

  sql::TestDatabases databases_;
};

TEST_F(Durable, a_claim_takes_a_new_row_or_one_that_meets_its_condition) {
  run([](sql::Database& db) -> Task<> {
    const auto claim = [&db](const char* owner, int now) {
      return claim_row(db,
                       {"chores", {"id"}, {"owner", "due"}, sql::values(1, owner, now + 10, now), "known.due <= ?"});
    };
    EXPECT_TRUE(co_await claim("a", 0));
    EXPECT_FALSE(co_await claim("b", 9));
    EXPECT_TRUE(co_await claim("c", 10));
    EXPECT_EQ(co_await db.one<std::string>("select owner from chores where due = 20"), "c");
  });
}

TEST_F(Durable, the_oldest_rows_that_meet_the_condition_go_first) {
  run([](sql::Database& db) -> Task<> {
    for (const int id : {5, 4, 3, 2, 1}) co_await run_apart(db, add(id));
    constexpr OldRows kRows{"chores", "id", "due", "id <> 1"};
    EXPECT_EQ(co_await delete_oldest(db, kRows, 5, 2), 2);
    EXPECT_EQ(co_await ids(db), (std::vector{1, 4, 5}));
    EXPECT_EQ(co_await delete_oldest(db, kRows, 5, 2), 1);
  });
}

TEST_F(Durable, a_commit_carries_what_was_left_and_whoever_has_joined_the_round) {
  run([](sql::Database& db) -> Task<> {
    // A stalled machine may miss a round, in which case each commits alone.
    co_await eventually([&]() -> Task<bool> {
      co_await db.execute("delete from chores");
      const std::uint64_t before = db.stats().transactions;
      Housekeeping house(db);
      co_await house.leave(Statements(1, add(1)));
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() -> Task<> {
          const Results own = co_await house.join_round(Statements(1, {"select 2"}));
          EXPECT_EQ(own.at(0).rows.at(0).as<int>(), 2);
        });
        co_await yield();
        const Results own = co_await house.commit(Statements(1, {"select 3"}));
        EXPECT_EQ(own.at(0).rows.at(0).as<int>(), 3);
      });
      const std::uint64_t used = db.stats().transactions - before;
      EXPECT_EQ(co_await ids(db), std::vector{1});
      co_return used == 1;
    });
  });
}

TEST_F(Durable, whoever_has_joined_a_commit_that_fails_commits_alone) {
  run([](sql::Database& db) -> Task<> {
    Housekeeping house(db);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await house.join_round(Statements(1, add(1))); });
      co_await yield();
      EXPECT_FALSE(co_await house.commit(Statements(2, add(2))).result());
    });
    EXPECT_EQ(co_await ids(db), std::vector{1});
  });
}

TEST_F(Durable, an_alarm_outlasts_a_failure_and_misses_no_commit_during_a_look) {
  run([](sql::Database&) -> Task<> {
    Alarm alarm;
    int looks = 0, failures = 0;
    const AlarmOptions options{1h, [&](const Error&) { ++failures; }};
    co_await alarm.run(options, [&]() -> Task<NextLook> {
      if (++looks == 1) co_return Error::unavailable("away");
      if (looks == 2) co_return NextLook{.due_ms = 1};
      alarm.wake_for(5);
      co_return NextLook{.is_done = looks == 4};
    });
    EXPECT_EQ(failures, 1);
  });
}

TEST_F(Durable, pruning_goes_on_while_its_batches_are_full) {
  run([](sql::Database&) -> Task<> {
    int batches = 0;
    co_await race(keep_pruning(1h, "cannot prune", [&]() -> Task<bool> { co_return ++batches < 3; }),
                  eventually([&] { return batches == 3; }));
  });
}

TEST_F(Durable, a_start_with_a_clock_that_is_ahead_expires_no_row) {
  run([](sql::Database& db) -> Task<> {
    constexpr std::int64_t kDay = 86'400'000;
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(db);
    co_await db.execute("insert into chores values (1, '', ?)", now - kDay);
    Retention ahead(db, {"chores", "id", "due"}, 1h);
    EXPECT_LT(co_await ahead.horizon(now), now - kDay);
    co_await db.execute("insert into chores values (2, '', ?)", now);
    Retention right(db, {"chores", "id", "due"}, 1h);
    EXPECT_GT(co_await right.horizon(now), now - kDay);
    EXPECT_LT(co_await right.horizon(now + kDay), now) << "only the database's clock has jumped";
  });
}

TEST_F(Durable, a_lease_from_before_the_clock_was_set_back_ends_after_its_usual_time) {
  run([](sql::Database& db) -> Task<> {
    co_await sql::create_test_tables(db,
                                     "create table skerry_outbox_lease (shard integer primary key, owner {name}, "
                                     "expires_at {int64} not null, wanted integer not null) {strict}");
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(db);
    const Shards shards = all_shards(db.engine());
    for (int shard = 0; std::cmp_less(shard, shards.count()); ++shard)
      co_await db.execute("insert into skerry_outbox_lease values (?, 'crashed', ?, 1)", shard, now + 7'200'000);
    ShardLeases leases(db, "restarted", 50ms);
    const LeaseView first = co_await leases.acquire(shards);
    EXPECT_TRUE(first.own.none());
    co_await eventually([&]() -> Task<bool> { co_return (co_await leases.acquire(shards)).own == shards; });
  });
}

TEST_F(Durable, the_agenda_tells_the_earliest_due_time) {
  run([](sql::Database& db) -> Task<> {
    const Statements queries{{"select min(due) from chores"}, {"select 0 from chores where id = 7"}};
    co_await race(keep_on_agenda(db, queries), with_scope([&](Scope&) -> Task<> {
                    co_await eventually([]() -> Task<bool> { co_return co_await time_until_work(9h) == 9h; });
                    const std::int64_t now = co_await sql::internal::DatabaseClock::read(db);
                    co_await db.execute("insert into chores values (1, '', ?)", now + 7'200'000);
                    const auto time = co_await time_until_work(9h);
                    EXPECT_EQ(std::chrono::round<std::chrono::hours>(time.value()), 2h);
                    co_await db.execute("update chores set id = 7");
                    EXPECT_EQ(co_await time_until_work(9h), 0ms);
                  }));
    EXPECT_EQ(co_await time_until_work(9h), std::nullopt);
  });
}

TEST_F(Durable, work_that_is_added_after_the_last_answer_is_noticed_at_the_stop) {
  run([](sql::Database& db) -> Task<> {
    const Statements queries{{"select min(due) from chores"}};
    for (const bool is_added : {false, true}) {
      co_await race(keep_on_agenda(db, queries),
                    eventually([]() -> Task<bool> { co_return co_await time_until_work(9h) == 9h; }));
      if (is_added) co_await db.execute("insert into chores values (1, '', 0)");
      EXPECT_EQ(co_await has_untold_work(db), is_added);
    }
  });
}

}  // namespace
}  // namespace skerry::durable
