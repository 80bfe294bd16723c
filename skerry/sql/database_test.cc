// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/database.h"

#include <boost/describe/class.hpp>

#include <filesystem>
#include <fstream>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql {
namespace database_test {

struct Item {
  std::string k;
  std::optional<int> v;
  bool operator==(const Item&) const = default;
};
BOOST_DESCRIBE_STRUCT(Item, (), (k, v))

}  // namespace database_test

namespace {

using database_test::Item;

class DatabaseTest : public SqlTest {
 protected:
  /// Returns the error of a statement that runs against the table of with_table.
  Error error_of(std::string sql) {
    std::optional<Error> found;
    const auto ran = with_table([&](Database& db) -> Task<> {
      co_await db.execute("insert or ignore into t values ('pear', 1)");
      auto outcome = co_await db.execute(sql).result();
      if (!outcome) found = outcome.error();
    });
    EXPECT_TRUE(ran.has_value()) << ran.error().to_string();
    return found.value_or(Error::unknown("no error"));
  }
};

TEST_F(DatabaseTest, only_the_owner_can_read_the_files_unless_a_group_was_let_in) {
  using std::filesystem::perms;
  const std::string file = path("private");
  const auto expect_mode = [&](perms mode) {
    const Result<> done = run([&]() -> Task<> {
      auto db = co_await Database::open({.path = file});
      co_await db->execute("create table if not exists notes (text)");
      for (const char* suffix : {"", "-wal", "-shm"})
        EXPECT_EQ(std::filesystem::status(file + suffix).permissions(), mode) << suffix;
    });
    EXPECT_TRUE(done) << done.error().to_string();
  };
  expect_mode(perms{0600});
  std::filesystem::permissions(file, perms{0644});
  expect_mode(perms{0600});
  std::filesystem::permissions(file, perms{0640});
  expect_mode(perms{0640});
}

TEST_F(DatabaseTest, returns_structs_values_and_rows) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto changed = co_await db.execute("insert into t values (?, ?), (?, ?)", "pear", 3, "fig", std::nullopt);
    EXPECT_EQ(changed, 2);
    const auto items = co_await db.query<Item>("select k, v, 1 as other from t order by k");
    EXPECT_EQ(items, (std::vector<Item>{{"fig", std::nullopt}, {"pear", 3}}));
    co_await expect_equal(db.query<std::string>("select k from t order by k"), std::vector<std::string>{"fig", "pear"});
    const auto count = co_await db.one<std::int64_t>("select count(*) from t");
    EXPECT_EQ(count, 2);
    const auto none = co_await db.one<Item>("select * from t where k = ?", "plum");
    EXPECT_EQ(none, std::nullopt);
    const auto row = co_await db.one("select k, v from t where v > ?", 0);
    EXPECT_EQ(row->columns(), (std::vector<std::string>{"k", "v"}));
    EXPECT_EQ(row->get<int>("v"), 3);
  }));
}

TEST_F(DatabaseTest, every_value_type_round_trips) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path()});
    co_await db->execute("create table kinds (a, b, c, d, e, f, g, h)");
    const std::string text("nul\0inside ä", 13);
    const Blob bytes{std::string("\x00\xff\x01", 3)};
    co_await db->execute("insert into kinds values (?, ?, ?, ?, ?, ?, ?, ?)", std::numeric_limits<std::int64_t>::min(),
                         1.5, text, bytes, nullptr, true, std::optional<int>(), Blob{});
    const auto row = co_await db->one("select * from kinds");
    EXPECT_EQ(row->get<std::int64_t>("a"), std::numeric_limits<std::int64_t>::min());
    EXPECT_EQ(row->get<double>("b"), 1.5);
    EXPECT_EQ(row->get<std::string>("c"), text);
    EXPECT_EQ(row->get<Blob>("d"), bytes);
    EXPECT_EQ(row->get<std::optional<std::string>>("e").value(), std::nullopt);
    EXPECT_EQ(row->get<bool>("f"), true);
    EXPECT_EQ(row->get<Value>("g"), Value());
    EXPECT_EQ(row->get<Blob>("h"), Blob{});
  }));
}

TEST_F(DatabaseTest, type_mismatch_returns_internal_and_names_column) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('pear', 300)");
    const auto row = co_await db.one("select k, v, null as n from t");
    EXPECT_EQ(row->get<int>("k").error(), Error::internal("k: expected an integer, found text"));
    EXPECT_EQ(row->get<std::string>("v").error(), Error::internal("v: expected text, found an integer"));
    EXPECT_EQ(row->get<int>("n").error(), Error::internal("n: expected an integer, found NULL"));
    EXPECT_EQ(row->get<std::int8_t>("v").error(), Error::internal("v: 300 is out of range (-128 to 127)"));
    EXPECT_EQ(row->get<int>("w").error(), Error::internal("the result has no column \"w\""));
    const auto missing = co_await db.query<Item>("select v from t").result();
    EXPECT_EQ(missing.error(), Error::internal("the result has no column \"k\""));
    const auto wide = co_await db.one<int>("select v, v from t").result();
    EXPECT_EQ(wide.error(), Error::internal("expected one column, got 2; use a struct or sql::Row to read several"));
  }));
}

TEST_F(DatabaseTest, one_rejects_a_second_row) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('a', 1), ('b', 2)");
    const auto both = co_await db.one<Item>("select * from t").result();
    EXPECT_EQ(both.error(), Error::internal("expected at most one row, got 2; use query() to read several"));
  }));
}

TEST_F(DatabaseTest, arguments_never_become_sql) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values (?, 1)", "x'); drop table t; --");
    co_await expect_equal(db.one<int>("select count(*) from t where k = ?", "x'); drop table t; --"), 1);
  }));
}

TEST_F(DatabaseTest, execute_counts_the_rows_it_changed) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await expect_equal(db.execute("insert into t values ('a', 1), ('b', 1), ('c', 2)"), 3);
    co_await expect_equal(db.execute("update t set v = 9 where v = 1"), 2);
    co_await expect_equal(db.execute("update t set v = 9 where v = 1"), 0);
    co_await expect_equal(db.execute("create table u (x)"), 0);
    co_await expect_equal(db.execute("delete from t"), 3);
  }));
}

TEST_F(DatabaseTest, duplicate_key_returns_already_exists) {
  const Error error = error_of("insert into t values ('pear', 2)");
  EXPECT_EQ(error.code(), Code::kAlreadyExists);
  EXPECT_EQ(error.message(), "execute: UNIQUE constraint failed: t.k");
  EXPECT_EQ(error.detail("sqlite"), "SQLITE_CONSTRAINT_PRIMARYKEY");
}

TEST_F(DatabaseTest, other_constraint_violations_return_failed_precondition) {
  EXPECT_EQ(error_of("update t set v = v - 2").code(), Code::kFailedPrecondition);
  EXPECT_EQ(error_of("update t set v = v - 2").detail("sqlite"), "SQLITE_CONSTRAINT_CHECK");
}

TEST_F(DatabaseTest, invalid_sql_returns_internal) {
  for (const char* sql : {"insert into gone values (1)", "nonsense", "insert into t values ('x', 'text')", "",
                          "insert into t values (?, 1)", "delete from t; delete from t", "begin", "commit", "rollback",
                          "savepoint s", "attach 'x' as y", "BEGIN IMMEDIATE", "begin immediate", "release member"}) {
    EXPECT_EQ(error_of(sql).code(), Code::kInternal) << sql;
  }
}

TEST_F(DatabaseTest, returning_works_outside_a_transaction_and_commits_before_it_returns) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    auto other = co_await Database::open({.path = path()});
    const auto commits = db.stats().commits;
    // Repeated, because a cached statement takes another path.
    for (int i = 1; i <= 5; ++i) {
      co_await expect_equal(db.one<int>("insert into t values (?, ?) returning rowid", std::to_string(i), i), i);
      co_await expect_equal(other->one<int>("select count(*) from t"), i);
    }
    EXPECT_EQ(db.stats().commits, commits + 5);
    co_await expect_equal(db.query<int>("update t set v = 9 where v > 3 returning v"), std::vector<int>{9, 9});
    co_await expect_equal(db.one<Item>("/* select */ -- select\n delete from t where v = 1 returning *"), Item{"1", 1});
    co_await expect_equal(db.one<int>("with n(i) as (select 7) insert into t select 'n', i from n returning v"), 7);
    co_await expect_equal(db.one<int>("delete from t where v = 100 returning v"), std::nullopt);
    co_await expect_equal(other->query<int>("select v from t order by v"), std::vector<int>{2, 3, 7, 9, 9});
  }));
}

TEST_F(DatabaseTest, a_write_through_the_database_inside_a_transaction_fails_instead_of_deadlocking) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      const auto returned = co_await db.one<int>("insert into t values ('a', 1) returning v").result();
      EXPECT_TRUE(!returned && returned.error().code() == Code::kInternal);
      const auto executed = co_await db.execute("insert into t values ('b', 2)").result();
      EXPECT_TRUE(!executed && executed.error().message().contains("use the Transaction"));
      co_await tx.execute("insert into t values ('c', 3)");
    });
    co_await expect_equal(db.one<int>("delete from t returning v"), 3);
  }));
}

TEST_F(DatabaseTest, a_mistake_in_a_query_is_internal_and_rolls_back) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('a', 1), ('b', 2)");
    for (const char* sql : {"delete from t returning v", "delete from t where v = 1 returning k",
                            "delete from t where v = 1 returning v, v", "delete from t where v = ? returning v",
                            "delete from t returning missing", "insert into t values ('c') returning v",
                            "select v from missing", "nonsense", "begin"}) {
      const auto failed = co_await db.one<int>(sql).result();
      EXPECT_TRUE(!failed && failed.error().code() == Code::kInternal) << sql;
    }
    const auto mixed = co_await db.query<int>("delete from t returning iif(v = 1, v, k)").result();
    EXPECT_TRUE(!mixed && mixed.error().code() == Code::kInternal);
    co_await expect_equal(db.one<int>("select count(*) from t"), 2);
  }));
}

TEST_F(DatabaseTest, returning_keeps_the_codes_of_constraints_and_limits) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('a', 1), ('b', 2)");
    const auto duplicate = co_await db.one<int>("insert into t values ('a', 1) returning v").result();
    EXPECT_TRUE(!duplicate && duplicate.error().code() == Code::kAlreadyExists);
    auto limited = co_await Database::open({.path = path(), .max_rows = 1});
    const auto large = co_await limited->query<int>("delete from t returning v").result();
    EXPECT_TRUE(!large && large.error().code() == Code::kResourceExhausted);
    co_await expect_equal(db.one<int>("select count(*) from t"), 2);
  }));
}

TEST_F(DatabaseTest, statements_that_only_look_like_writes_stay_off_the_writer) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto transactions = db.stats().transactions;
    for (const char* sql : {"/* insert */ select 'returning'", "explain delete from t", "pragma wal_checkpoint"}) {
      co_await db.query(sql);
      EXPECT_EQ(db.stats().transactions, transactions) << sql;
    }
  }));
}

TEST_F(DatabaseTest, a_write_to_a_read_only_database_is_internal) {
  expect_ran(with_table([](Database& db) -> Task<> {
    // Fails with SQLITE_READONLY like a read-only file, even when the test runs as root.
    co_await db.execute("pragma query_only=on");
    const auto failed = co_await db.one<int>("insert into t values ('a', 1) returning v").result();
    EXPECT_TRUE(!failed && failed.error().code() == Code::kInternal && failed.error().message().contains("readonly"));
  }));
}

TEST_F(DatabaseTest, an_inaccessible_file_is_internal) {
  std::ofstream(path()).close();
  std::filesystem::permissions(path(), std::filesystem::perms::none);
  const int succeeded = run_in_processes(1, [this] {
    constexpr uid_t kUnprivilegedUser = 65534;  // root ignores permissions
    if (::geteuid() == 0 && ::setuid(kUnprivilegedUser) != 0) return false;
    const auto opened = run([this]() -> Task<> { co_await Database::open({.path = path()}); });
    return !opened && opened.error().code() == Code::kInternal;
  });
  EXPECT_EQ(succeeded, 1);
}

TEST_F(DatabaseTest, a_file_deleted_while_in_use_is_internal) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    std::filesystem::remove(path());
    const auto failed = co_await db.query("select * from t").result();
    EXPECT_TRUE(!failed && failed.error().code() == Code::kInternal);
  }));
}

TEST_F(DatabaseTest, rejects_a_result_that_exceeds_max_rows) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path(), .max_rows = 10});
    const std::string sql =
        "with recursive n(i) as (select 1 union all select i + 1 from n where i < ?) select i from n";
    const auto ten = co_await db->query<int>(sql, 10);
    EXPECT_EQ(ten.size(), 10U);
    const auto more = co_await db->query<int>(sql, 11).result();
    EXPECT_EQ(more.error().code(), Code::kResourceExhausted);
  }));
}

TEST_F(DatabaseTest, a_read_is_stopped_at_its_deadline) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path()});
    // Counts for hours, and returns one row.
    const std::string endless =
        "with recursive n(i) as (select 1 union all select i + 1 from n) select max(i) from n where i < 0";
    const auto stopped = co_await with_timeout(std::chrono::milliseconds(30), db->one<Value>(endless)).result();
    EXPECT_EQ(stopped.error().code(), Code::kDeadlineExceeded);
    co_await expect_equal(db->one<int>("select 7"), 7);
  }));
}

TEST_F(DatabaseTest, more_readers_than_connections_wait_their_turn) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path(), .max_readers = 2});
    int sum = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 50; ++i) {
        scope.go([&, i]() -> Task<> {
          const auto echo = co_await db->one<int>("select ?", i);
          sum += *echo;
        });
      }
      co_return;
    });
    EXPECT_EQ(sum, 50 * 49 / 2);
  }));
}

TEST_F(DatabaseTest, more_statements_than_the_cache_holds_still_run) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path(), .max_readers = 1});
    for (int round = 0; round < 2; ++round) {
      for (int i = 0; i < 300; ++i) {
        co_await expect_equal(db->one<int>(fmt::format("select {} + ?", i), 1), i + 1);
      }
    }
  }));
}

TEST_F(DatabaseTest, a_statement_survives_a_change_of_the_schema) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('a', 1)");
    const auto before = co_await db.one("select * from t");
    EXPECT_EQ(before->columns().size(), 2U);
    co_await db.execute("alter table t add column extra text");
    const auto after = co_await db.one("select * from t");
    EXPECT_EQ(after->columns().size(), 3U);
  }));
}

TEST_F(DatabaseTest, uses_wal_and_synchronous_full) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path()});
    co_await db->transaction([](Transaction& tx) -> Task<> {
      co_await expect_equal(tx.one<std::string>("pragma journal_mode"), "wal");
      co_await expect_equal(tx.one<int>("pragma synchronous"), 2);
      co_await expect_equal(tx.one<int>("pragma foreign_keys"), 1);
    });
  }));
}

/// Keeps a read open while meanwhile() runs. Unlike a costly query, it takes no longer on a slow machine.
Task<> hold_snapshot(Database& db, std::function<Task<>()> meanwhile) {
  const Error enough = Error::aborted("enough");
  const Query endless(
      "with recursive n(i) as (select count(*) from t union all select i + 1 from n) select zeroblob(100000) from n");
  Task<> reading = db.stream(endless, [&](Row /*row*/) -> Task<> {
    co_await meanwhile();
    co_await Error(enough);
  });
  const Result<> ended = co_await std::move(reading).result();
  EXPECT_EQ(ended, Result<>(fail(enough)));
}

Task<> write_160_megabytes(Database& db) {
  co_await db.execute("create table files as select x'' as bytes");
  for (int i = 0; i < 40; ++i) co_await db.execute("update files set bytes = randomblob(4000000)");
}

TEST_F(DatabaseTest, reads_that_always_overlap_do_not_let_the_write_ahead_log_fill_the_disk) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    bool done = false;
    const Channel<bool> relief(0);
    co_await with_scope([&](Scope& scope) -> Task<> {
      // Each read lasts well into the next, so that one always predates SQLite's own checkpoint.
      for (int i = 0; i < 2; ++i) {
        scope.go([&]() -> Task<> {
          while (!done) {
            co_await hold_snapshot(db, [&]() -> Task<> {
              co_await sleep(std::chrono::milliseconds(50));
              if (!done) (void)relief.try_send(true);
              (void)co_await relief.receive();
            });
          }
        });
      }
      co_await write_160_megabytes(db);
      done = true;
      relief.close();
    });
    EXPECT_LT(std::filesystem::file_size(path() + "-wal"), 100'000'000U);
  }));
}

TEST_F(DatabaseTest, a_long_read_that_keeps_the_write_ahead_log_growing_is_reported) {
  CapturedLog log;
  expect_ran(with_table([&](Database& db) -> Task<> {
    const telemetry::AttachTelemetry attached(log.telemetry());
    co_await hold_snapshot(db, [&] { return write_160_megabytes(db); });
    const std::string logged = log.take();
    EXPECT_TRUE(logged.contains("write-ahead log growing") && logged.contains(path())) << logged;
    co_await db.execute("delete from files");
    EXPECT_FALSE(log.take().contains("write-ahead log"));
  }));
}

TEST_F(DatabaseTest, open_failure_reports_cause) {
  const auto opened = [](const std::string& file) {
    auto result = run([file]() -> Task<> {
      auto db = co_await Database::open({.path = file});
      co_await db->one<int>("select 1");
    });
    return result ? Error::unknown("no error") : result.error();
  };
  EXPECT_EQ(opened(path("no/such/folder.db")).code(), Code::kNotFound);
  EXPECT_EQ(opened(":memory:").code(), Code::kInvalidArgument);
  EXPECT_EQ(opened("").code(), Code::kInvalidArgument);
  std::ofstream(path("text.db")) << std::string(5'000, 'x');
  EXPECT_EQ(opened(path("text.db")).code(), Code::kDataLoss);
}

}  // namespace
}  // namespace skerry::sql
