// SPDX-License-Identifier: Apache-2.0
//
// Reads that travel over one connection together must each end as if they had travelled alone.
#include "skerry/sql/postgres/shared_reads.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "tests/conformance/postgres/fixture.h"
#include "tests/support/fault_proxy.h"

#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/base/internal/number.h"
#include "skerry/resilience/internal/shed_queue.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/testing/eventually.h"

namespace skerry::sql {
namespace {

class SharedReads : public PostgresTest {
 protected:
  using Numbers = std::vector<std::int64_t>;
  using Outcomes = std::vector<std::string>;

  Database& open_sharing(PostgresOptions postgres = {}, std::size_t max_rows = 1'000) {
    postgres.max_shared_reads = 8;
    return open({.max_rows = max_rows, .postgres = std::move(postgres)});
  }

  // Starts the reads in one turn of a worker. An outcome is the rows, separated by spaces, or the error's code.
  static Task<Outcomes> together(std::vector<Task<Numbers>> reads) {
    Outcomes outcomes(reads.size());
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < reads.size(); ++i) {
        scope.go([&, i]() -> Task<> {
          const Result<Numbers> rows = co_await reads[i].result();
          outcomes[i] = rows ? fmt::format("{}", fmt::join(*rows, " ")) : code_name(rows.error().code());
        });
      }
      co_return;
    });
    co_return outcomes;
  }
  static Task<Outcomes> together(Database& db, const std::vector<std::string>& statements) {
    std::vector<Task<Numbers>> reads;
    for (const std::string& sql : statements) reads.push_back(db.query<std::int64_t>(sql));
    return together(std::move(reads));
  }

  // Runs each statement until it has been quick often enough, so that its next run shares a connection. What the
  // caller measures includes what the database measures.
  void prove_quick(Database& db, const std::vector<std::string>& statements) {
    const auto deadline = steady_now() + 60s;
    for (const std::string& sql : statements) {
      for (int quick_runs = 0; quick_runs < internal::postgres::kQuickReadsToShare;) {
        const auto start = steady_now();
        ASSERT_LT(start, deadline) << sql << " is never quick";
        await(together(db, {sql}));
        quick_runs = steady_now() - start <= internal::postgres::kQuickRead ? quick_runs + 1 : 0;
      }
    }
  }
  Outcomes share(Database& db, const std::vector<std::string>& statements) {
    prove_quick(db, statements);
    return await(together(db, statements));
  }

  // Quick until the table has a row with the seconds to sleep.
  static constexpr const char* kSleep = "select 2 from t, pg_sleep(v)";
};

TEST_F(SharedReads, share_a_connection_up_to_the_limit_but_no_transaction) {
  Database& db = open_sharing();
  const Outcomes processes = share(db, Outcomes(9, "select pg_backend_pid()"));
  EXPECT_EQ(std::ranges::count(processes.begin(), processes.begin() + 8, processes[0]), 8);
  const Outcomes transactions = share(db, Outcomes(8, "select txid_current() + 0"));
  EXPECT_EQ(std::set(transactions.begin(), transactions.end()).size(), 8U);
}

TEST_F(SharedReads, get_their_own_rows_on_all_workers) {
  Database& db = open_sharing({.max_connections = 2});
  std::atomic<int> next = 0;
  run_all(40, [&]() -> Task<> {
    for (int i = 0; i < 50; ++i) {
      const std::int64_t first = ++next;
      const Numbers rows = co_await db.query<std::int64_t>("select generate_series(?1::bigint, ?1::bigint + 1)", first);
      EXPECT_EQ(rows, (Numbers{first, first + 1}));
      EXPECT_EQ(co_await db.one<std::string>("select ?::text", std::to_string(first)), std::to_string(first));
    }
  });
}

TEST_F(SharedReads, do_not_share_their_errors) {
  Database& db = open_sharing({.max_connections = 1}, 3);
  for (int run = 0; run < 2; ++run) {
    EXPECT_EQ(
        share(db, {"select 1", "select from missing", "select from missing", "select 1 / v from (select 0 v) z",
                   "select generate_series(1, 4)", "select 'text'", "select ?", "select 2 where false", "select 3"}),
        (Outcomes{"1", "INTERNAL", "INTERNAL", "INVALID_ARGUMENT", "RESOURCE_EXHAUSTED", "INTERNAL", "INTERNAL", "",
                  "3"}));
  }
}

TEST_F(SharedReads, follow_a_change_of_the_schema) {
  Database& db = open_sharing({.max_connections = 1});
  psql("insert into t values ('a', 7)");
  const Outcomes reads(3, "select v from t");
  prove_quick(db, reads);
  psql("alter table t alter v type smallint");
  for (int run = 0; run < 2; ++run) EXPECT_EQ(await(together(db, reads)), Outcomes(3, "7"));
}

TEST_F(SharedReads, a_new_statement_travels_alone) {
  Database& db = open_sharing({.statement_timeout = 2s});
  prove_quick(db, {"select 3"});
  EXPECT_EQ(await(together(db, {"select 2 from pg_sleep(600)", "select 3"})), (Outcomes{"DEADLINE_EXCEEDED", "3"}));
}

TEST_F(SharedReads, a_caller_that_gives_up_leaves_the_others_their_answers) {
  Database& db = open_sharing();
  prove_quick(db, {kSleep, "select 3"});
  psql("insert into t values ('a', 2)");
  std::vector<Task<Numbers>> reads;
  reads.push_back(with_timeout(50ms, db.query<std::int64_t>(kSleep)));
  reads.push_back(db.query<std::int64_t>("select 3"));
  EXPECT_EQ(await(together(std::move(reads))), (Outcomes{"DEADLINE_EXCEEDED", "3"}));
}

TEST_F(SharedReads, do_not_wait_behind_reads_that_their_callers_have_given_up) {
  Database& db = open_sharing();
  prove_quick(db, {kSleep, "select 3"});
  psql("insert into t values ('a', 600)");
  std::vector<Task<Numbers>> reads;
  for (int i = 0; i < 2; ++i) {
    reads.push_back(with_timeout(200ms, db.query<std::int64_t>(kSleep)));
    reads.push_back(db.query<std::int64_t>("select 3"));
  }
  EXPECT_EQ(await(together(std::move(reads))), (Outcomes{"DEADLINE_EXCEEDED", "3", "DEADLINE_EXCEEDED", "3"}));
  wait_for_sessions(0, "wait_event = 'PgSleep'");
}

TEST_F(SharedReads, do_not_wait_for_the_end_of_a_result_that_is_too_large) {
  Database& db = open_sharing();
  const Outcomes reads{"select generate_series(1, v * 1000000000000) from t", "select 3"};
  prove_quick(db, reads);
  psql("insert into t values ('a', 1)");
  EXPECT_EQ(await(together(db, reads)), (Outcomes{"RESOURCE_EXHAUSTED", "3"}));
}

TEST_F(SharedReads, report_and_repeat_a_cancel_request_that_gets_no_answer) {
  conformance::FaultProxy proxy(PostgresServer::shared().port());
  Database& db = open({.url = url_through(proxy.port()), .postgres = {.max_connections = 1, .max_shared_reads = 8}});
  prove_quick(db, {kSleep, "select 3"});
  psql("insert into t values ('a', 600)");
  proxy.ignore_connections(1);
  static CapturedLog log;  // outlives the pool's tasks
  run_all(1, [&]() -> Task<> {
    const telemetry::AttachTelemetry attached(log.telemetry());
    std::vector<Task<Numbers>> reads;
    reads.push_back(with_timeout(2s, db.query<std::int64_t>(kSleep)));
    reads.push_back(db.query<std::int64_t>("select 3"));
    EXPECT_EQ(co_await together(std::move(reads)), (Outcomes{"DEADLINE_EXCEEDED", "3"}));
  });
  EXPECT_TRUE(log.take().contains("has not confirmed a cancel request"));
}

TEST_F(SharedReads, each_take_a_place_in_the_queue_of_load_shedding) {
  Database& db = open_sharing({.max_connections = 1, .acquire_timeout = 1h, .statement_timeout = 1h});
  prove_quick(db, {kSleep});
  psql("insert into t values ('a', 600)");
  const auto queue = std::make_shared<skerry::internal::ShedQueue>(1h);
  run_all(1, [&]() -> Task<> {
    const skerry::internal::DatabaseQueue joined(queue);
    co_await race(discard(together(db, Outcomes(skerry::internal::kMaxShedQueueLength + 8, kSleep))),
                  skerry::testing::eventually([&] { return queue->is_full(); }));
    EXPECT_FALSE(queue->is_full());
  });
}

TEST_F(SharedReads, are_cancelled_on_the_server_when_all_callers_have_given_up) {
  Database& db = open({.postgres = {.max_connections = 1, .statement_timeout = 1h, .max_shared_reads = 16}});
  prove_quick(db, {kSleep});
  psql("insert into t values ('a', 600)");
  Event give_up;
  auto reading = start(race(discard(together(db, Outcomes(16, kSleep))), give_up.wait()));
  wait_for_sessions(1, "wait_event = 'PgSleep'");
  give_up.set();
  EXPECT_TRUE(reading.get());
  // This waits until the pool has finished with the old connection.
  EXPECT_EQ(await(db.one<int>("select 5")), 5);
  wait_for_sessions(0, "wait_event = 'PgSleep'");
}

TEST_F(SharedReads, are_not_repeated_after_a_lost_connection) {
  Database& db = open_sharing();
  const Outcomes reads{"select 1", "select pg_terminate_backend(pg_backend_pid())::int from t", "select 3"};
  prove_quick(db, reads);
  psql("insert into t values ('a', 1)");
  EXPECT_EQ(await(together(db, reads)), (Outcomes{"1", "UNAVAILABLE", "UNAVAILABLE"}));
  EXPECT_EQ(await(db.one<int>("select 5")), 5);
}

TEST_F(SharedReads, travel_alone_behind_a_pooler) {
  Database& db = open_sharing({.statement_timeout = 2s, .session_state = false});
  prove_quick(db, {kSleep, "select 3"});
  psql("insert into t values ('a', 600)");
  EXPECT_EQ(await(together(db, {kSleep, "select 3"})), (Outcomes{"DEADLINE_EXCEEDED", "3"}));
}

class SharedReadsByDefault : public SharedReads {
 protected:
  // Each statement must give the server's process. With two connections, reads that start together get the same one
  // many times in a row only if they share it.
  void wait_until_shared(Database& db, const std::vector<std::string>& statements) {
    const auto deadline = steady_now() + 60s;
    for (int in_a_row = 0; in_a_row < 30;) {
      ASSERT_LT(steady_now(), deadline) << "the reads never share a connection";
      const Outcomes processes = await(together(db, statements));
      in_a_row = std::set(processes.begin(), processes.end()).size() == 1 ? in_a_row + 1 : 0;
    }
  }
};

TEST_F(SharedReadsByDefault, a_read_that_turns_slow_runs_again_alone_and_holds_up_nobody) {
  Database& db = open({.postgres = {.statement_timeout = 5s}});
  psql("insert into t values ('a', 0)");
  const Outcomes reads{"select pg_backend_pid() from t, pg_sleep(v)", "select pg_backend_pid()"};
  wait_until_shared(db, reads);
  psql("update t set v = 600");
  const Outcomes outcomes = await(together(db, reads));
  EXPECT_EQ(outcomes[0], "DEADLINE_EXCEEDED");
  EXPECT_TRUE(parse_number<int>(outcomes[1])) << outcomes[1];
  wait_for_sessions(0, "wait_event = 'PgSleep'");
}

TEST_F(SharedReadsByDefault, reads_of_a_locked_table_wait_side_by_side_and_all_get_their_rows) {
  Database& db = open({.postgres = {.acquire_timeout = 2min, .statement_timeout = 2min}});
  psql("insert into t values ('a', 0)");
  const Outcomes reads(4, "select pg_backend_pid() from t");
  wait_until_shared(db, reads);
  Event locked;
  Event unlock;
  auto locking = start(open().transaction([&](Transaction& tx) -> Task<> {
    co_await tx.execute("lock table t");
    locked.set();
    co_await unlock.wait();
  }));
  wait_until([&] { return locked.is_set(); });
  auto reading = std::async(std::launch::async, [&] { return await(together(db, reads)); });
  // Each then has its own lock_timeout.
  wait_for_sessions(4, "wait_event_type = 'Lock'");
  unlock.set();
  EXPECT_TRUE(locking.get());
  for (const std::string& outcome : reading.get()) EXPECT_TRUE(parse_number<int>(outcome)) << outcome;
}

TEST_F(SharedReadsByDefault, a_function_that_catches_a_cancel_request_gets_none) {
  Database& db = open();
  psql("insert into t values ('a', 0)");
  psql(
      "create function Patient() returns int language plpgsql stable as 'begin perform pg_sleep(v) from t; return 1; "
      "exception when query_canceled then return -1; end'");
  psql("create view hidden as select Patient()");
  const Outcomes reads{"select * from hidden", "select 2"};
  prove_quick(db, reads);
  psql("update t set v = 1");
  EXPECT_EQ(await(together(db, reads)), (Outcomes{"1", "2"}));
  psql("drop function Patient cascade");
}

TEST_F(SharedReadsByDefault, a_function_that_has_just_begun_to_catch_cancel_requests_gives_no_wrong_answer) {
  open();  // creates the table
  psql("insert into t values ('a', 0)");
  const auto define = [this](std::string_view handler) {
    psql(
        fmt::format("create or replace function Changed() returns int language plpgsql stable as 'begin perform "
                    "pg_sleep(v) from t; return pg_backend_pid(); {} end'",
                    handler));
  };
  const Outcomes reads{"select Changed()", "select pg_backend_pid()"};
  // One slow run is enough to make a statement travel alone.
  for (bool has_shared = false; !has_shared && !HasFailure();) {
    define("");
    psql("update t set v = 0");
    Database& db = open({.postgres = {.max_connections = 2}});
    wait_until_shared(db, reads);
    define("exception when query_canceled then return -1;");
    psql("update t set v = 2");
    const std::string outcome = await(together(db, reads))[0];
    has_shared = outcome == "UNAVAILABLE";
    EXPECT_TRUE(has_shared || parse_number<int>(outcome) > 0) << outcome;
    EXPECT_GT(parse_number<int>(await(together(db, reads))[0]), 0);
  }
  psql("drop function Changed");
}

TEST_F(SharedReadsByDefault, stop_sharing_if_cancel_requests_have_no_effect) {
  conformance::FaultProxy proxy(PostgresServer::shared().port());
  Database& db = open({.url = url_through(proxy.port()), .postgres = {.max_connections = 2}});
  psql("insert into t values ('a', 0)");
  const Outcomes reads{"select pg_backend_pid() from t, pg_sleep(v)", "select pg_backend_pid()"};
  static CapturedLog log;  // outlives the pool's tasks
  // One slow run is enough to make a statement travel alone.
  for (bool has_shared = false; !has_shared && !HasFailure();) {
    wait_until_shared(db, reads);
    psql("update t set v = 4");
    proxy.ignore_connections(1'000);
    run_all(1, [&]() -> Task<> {
      const telemetry::AttachTelemetry attached(log.telemetry());
      const Outcomes held_up = co_await together(db, reads);
      has_shared = held_up[0] == held_up[1];
    });
    proxy.ignore_connections(0);
    psql("update t set v = 0");
  }
  EXPECT_TRUE(log.take().contains("reads stop sharing connections"));
  const Outcomes quick(2, "select pg_backend_pid() from pg_sleep(0.001)");
  prove_quick(db, {quick[0]});
  int apart = 0;
  for (int round = 0; round < 20; ++round) {
    const Outcomes processes = await(together(db, quick));
    apart += processes[0] != processes[1] ? 1 : 0;
  }
  EXPECT_GT(apart, 10);
}

TEST_F(SharedReadsByDefault, reads_that_keep_the_server_busy_do_not_queue_on_one_connection) {
  Database& db = open();
  const Outcomes reads(2, "select pg_backend_pid() from pg_sleep(0.006)");
  prove_quick(db, {reads[0]});
  const Outcomes processes = await(together(db, reads));
  EXPECT_NE(processes[0], processes[1]);
}

}  // namespace
}  // namespace skerry::sql
