// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner/table.h"

#include "skerry/saga/testing/runner.h"

namespace skerry::saga {
namespace {

using Strings = std::vector<std::string>;

class SagaTable : public RunnerTest {
 protected:
  /// Runs body(db), a Task<>, with the table.
  template <class F>
  void with_table(F body) {
    run([&]() -> Task<> {
      auto db = co_await open();
      co_await internal::create_tables(*db);
      co_await body(*db);
    });
  }
  static Task<> add(sql::Database& db, internal::SagaRow row) {
    row.definition = "order";
    row.version = 1;
    if (row.state.empty()) row.state = "running";
    co_await db.transaction([&](sql::Transaction& tx) { return internal::save_row(tx, row); });
  }
  static Task<Strings> due(sql::Database& db, std::int64_t now_ms, std::int64_t limit = 10) {
    return internal::due_ids(db, {"order", 1, "me", now_ms, limit});
  }
  static Task<std::optional<std::int64_t>> next(sql::Database& db, std::int64_t now_ms) {
    return internal::next_due_ms(db, {"order", 1, "me", now_ms, 10});
  }
};

TEST_F(SagaTable, returns_due_unleased_or_own_rows_and_expired_leases) {
  with_table([](sql::Database& db) -> Task<> {
    co_await add(db, {.id = "free", .due_ms = 100});
    co_await add(db, {.id = "mine", .due_ms = 50, .owner = "me", .lease_until_ms = 10});
    co_await add(db, {.id = "theirs", .due_ms = 0, .owner = "you", .lease_until_ms = 200});
    co_await add(db, {.id = "waits for a reply"});
    Strings ids = co_await due(db, 49);
    EXPECT_EQ(ids, Strings{});
    ids = co_await due(db, 100);
    EXPECT_EQ(ids, (Strings{"mine", "free"}));
    ids = co_await due(db, 200);
    EXPECT_EQ(ids, (Strings{"mine", "free", "theirs"}));
    ids = co_await due(db, 100, 1);
    EXPECT_EQ(ids, Strings{"mine"});
    auto at = co_await next(db, 0);
    EXPECT_EQ(at, 50);
    at = co_await next(db, 50);
    EXPECT_EQ(at, 100);
    at = co_await next(db, 100);
    EXPECT_EQ(at, 200);
    at = co_await next(db, 200);
    EXPECT_EQ(at, std::nullopt);
  });
}

TEST_F(SagaTable, renews_and_releases_the_leases_of_one_owner) {
  with_table([](sql::Database& db) -> Task<> {
    co_await add(db, {.id = "mine", .owner = "me", .lease_until_ms = 10});
    co_await add(db, {.id = "theirs", .owner = "you", .lease_until_ms = 10});
    co_await internal::renew_leases(db, "me", 500);
    auto mine = co_await internal::find_row(db, "mine");
    auto theirs = co_await internal::find_row(db, "theirs");
    EXPECT_EQ(mine->lease_until_ms, 500);
    EXPECT_EQ(theirs->lease_until_ms, 10);
    co_await internal::release_leases(db, "me");
    mine = co_await internal::find_row(db, "mine");
    EXPECT_EQ(mine->owner, std::nullopt);
    EXPECT_EQ(mine->due_ms, 0);
  });
}

TEST_F(SagaTable, purges_only_old_finished_sagas) {
  with_table([](sql::Database& db) -> Task<> {
    co_await add(db, {.id = "old", .state = "completed", .changed_ms = 10});
    co_await add(db, {.id = "new", .state = "cancelled", .changed_ms = 100});
    co_await add(db, {.id = "open", .state = "stuck", .changed_ms = 10});
    const auto purged = co_await internal::purge_ended(db, 50);
    EXPECT_EQ(purged, 1);
    const auto left = co_await db.query<std::string>("select id from skerry_saga order by id");
    EXPECT_EQ(left, (Strings{"new", "open"}));
  });
}

TEST_F(SagaTable, counts_open_sagas) {
  with_table([](sql::Database& db) -> Task<> {
    co_await add(db, {.id = "a", .created_ms = 30});
    co_await add(db, {.id = "b", .created_ms = 20});
    co_await add(db, {.id = "c", .state = "completed", .created_ms = 10});
    const auto open = co_await internal::count_open(db);
    EXPECT_EQ(open.size(), 1U);
    EXPECT_EQ(open.at(0).count, 2);
    EXPECT_EQ(open.at(0).oldest_ms, 20);
  });
}

// The counters are the server's, and no other test uses it meanwhile.
Task<std::int64_t> rows_read_on_mysql(sql::Database& db) {
  if (db.engine() != sql::Engine::kMysql) co_return 0;
  const auto counters = co_await db.query("show global status like 'Handler_read%'");
  std::int64_t rows = 0;
  for (const sql::Row& counter : counters) rows += std::stoll(counter.get<std::string>("value").value());
  co_return rows;
}

TEST_F(SagaTable, polls_and_purges_read_a_small_part_of_a_large_table) {
  with_table([](sql::Database& db) -> Task<> {
    co_await db.execute(
        "insert into skerry_saga with recursive n(i) as (select 1 union all select i + 1 from n where i < 20000) "
        "select 's' || i, 'order', 1, case when i > 14000 then 'running' else 'completed' end, '', '', '', '', '', "
        "i, i, case when i > 14000 then i end, null, null, 0 from n");
    if (db.engine() == sql::Engine::kMysql) co_await db.execute("analyze table skerry_saga");
    const std::int64_t before = co_await rows_read_on_mysql(db);
    const Strings ids = co_await due(db, 20'000, 1);
    EXPECT_EQ(ids, Strings{"s14001"});
    const auto at = co_await next(db, 0);
    EXPECT_EQ(at, 14'001);
    const internal::OpenCount running{.definition = "order", .version = 1, .state = "running"};
    const auto oldest = co_await internal::oldest_open(db, running, 1);
    EXPECT_EQ(oldest.at(0).id, "s14001");
    const std::int64_t purged = co_await internal::purge_ended(db, 12'000);
    EXPECT_EQ(purged, internal::kMaxPurged);
    const std::int64_t after = co_await rows_read_on_mysql(db);
    EXPECT_LT(after - before, 4'000);
  });
}

TEST_F(SagaTable, poll_queries_use_indexes) {
  databases_.use(sql::Engine::kSqlite);
  with_table([](sql::Database& db) -> Task<> {
    const auto plan = co_await db.query<sql::Row>(
        "explain query plan select id from skerry_saga where definition = ? and version = ? and due_ms <= ? "
        "and (owner is null or owner = ?) order by due_ms limit ?",
        "order", 1, 0, "me", 1);
    const auto detail = co_await plan.at(0).get<std::string>("detail");
    EXPECT_NE(detail.find("skerry_saga_due"), std::string::npos) << detail;
  });
}

}  // namespace
}  // namespace skerry::saga
