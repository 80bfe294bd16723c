// SPDX-License-Identifier: Apache-2.0
//
// SQL that is valid but seldom meant: it is refused, or only logged without DatabaseOptions::strict.
#include <string>
#include <vector>

#include "skerry/sql/database.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql {
namespace {

constexpr const char* kHazardSchema = R"(
    create table users (id integer primary key autoincrement, name text);
    create table orders (user references users on delete cascade);
    insert into users values (1, 'ann'), (9, 'bob'); insert into orders values (1); delete from users where id = 9)";

std::string rebuild_with(std::string_view columns) {
  return fmt::format(
      "create table fresh (id integer primary key autoincrement, name text not null);"
      "insert into fresh select {} from users; drop table users; alter table fresh rename to users;",
      columns);
}

class HazardsTest : public SqlTest {
 protected:
  /// Runs body(db) on a new database with kHazardSchema. Returns the error, or else the log.
  std::string outcome(bool strict, const std::function<Task<>(Database&)>& body) {
    CapturedLog log;
    const Result<> done = run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(log.telemetry());
      auto db = co_await Database::open({.path = path(std::to_string(++files_).c_str()), .strict = strict});
      co_await db->migrate({{1, "first", kHazardSchema}});
      co_await body(*db);
    });
    return done ? log.take() : "error " + done.error().to_string();
  }

  void expect_hazard(std::string_view words, const std::function<Task<>(Database&)>& body) {
    const std::string logged = outcome(false, body);
    EXPECT_TRUE(!logged.starts_with("error ") && logged.contains(words)) << logged;
    const std::string refused = outcome(true, body);
    EXPECT_TRUE(refused.starts_with("error ") && refused.contains(words)) << refused;
  }

  void expect_harmless(const std::function<Task<>(Database&)>& body) {
    for (const bool strict : {false, true}) EXPECT_EQ(outcome(strict, body), "");
  }

 private:
  int files_ = 0;
};

TEST_F(HazardsTest, an_unknown_name_in_double_quotes) {
  expect_hazard("no such column: nick",
                [](Database& db) { return db.migrate({{2, "rebuild", rebuild_with(R"("id", "nick")")}}); });
  expect_hazard("no such column: nick",
                [](Database& db) -> Task<> { co_await db.execute(R"(delete from users where "nick" <> ?)", "ann"); });
  expect_harmless([](Database& db) -> Task<> {
    co_await db.migrate({{2, "rebuild", rebuild_with(R"("id", "users"."name")")}});
    co_await db.execute(R"(create table "a""b" ("c""d", "e`f", "g h"))");
    co_await db.execute(R"(update "a""b" set "g h" = "c""d" || "e`f" || '"nick"')");
  });
}

TEST_F(HazardsTest, a_default_time_that_equals_no_timestamp_is_only_logged) {
  for (const std::string time : {"CURRENT_TIMESTAMP", "( datetime('now'))", "(strftime('%Y-%m-%d %H:%M:%f000Z'))"}) {
    const bool is_comparable = time.contains("strftime");
    const std::string logged = outcome(time != "CURRENT_TIMESTAMP", [&](Database& db) -> Task<> {
      co_await db.migrate({{2, "notes", fmt::format("create table notes (at datetime default {})", time)}});
      const auto at = co_await db.exactly_one<Timestamp>("insert into notes default values returning at");
      const bool is_equal = co_await db.exactly_one<bool>("select at = ? from notes", at);
      EXPECT_EQ(is_equal, is_comparable);
    });
    EXPECT_TRUE(is_comparable ? logged.empty() : logged.contains("never equals a Timestamp")) << logged;
  }
}

TEST_F(HazardsTest, with_strict_a_cursor_finds_every_row_whose_time_is_a_default) {
  const std::string logged = outcome(true, [](Database& db) -> Task<> {
    co_await db.migrate({{2, "notes", "create table notes (id int, at timestamptz default current_timestamp)"}});
    co_await db.execute("insert into notes (id) values (1), (2), (3)");
    const auto at = co_await db.exactly_one<Timestamp>("select distinct at from notes");
    const auto rest = co_await db.query<int>("select id from notes where (at, id) > (?, 1) order by id", at);
    EXPECT_EQ(rest, (std::vector{2, 3}));
    const auto next = co_await db.exactly_one<Timestamp>("insert into notes (id) values (4) returning at");
    EXPECT_NE(next, at);
  });
  EXPECT_EQ(logged, "");
}

TEST_F(HazardsTest, a_migration_that_comes_after_a_higher_one) {
  expect_hazard("migration 2 (clear) is new, but migration 3 (fill)", [](Database& db) -> Task<> {
    const Migration fill{3, "fill", "insert into orders values (1)"};
    co_await db.migrate({fill});
    co_await db.migrate({{2, "clear", "delete from orders"}, fill});
  });
  // Two parts of a program may each have a range of versions.
  expect_harmless([](Database& db) -> Task<> {
    co_await db.migrate({{100, "other part", "select 1"}});
    co_await db.migrate({{1, "first", kHazardSchema}, {2, "second", "select 2"}});
  });
}

TEST_F(HazardsTest, a_rebuild_that_loses_a_trigger_or_a_unique_index) {
  for (const std::string guard : {"create unique index guard on users (name)",
                                  "create trigger guard after insert on users begin select 1; end"}) {
    const auto then = [&](std::string script) {
      return [guard, script](Database& db) { return db.migrate({{2, "guard", guard}, {3, "change", script}}); };
    };
    expect_hazard("guard of the table users", then(rebuild_with("*")));
    expect_harmless(then(rebuild_with("*") + guard));
    expect_harmless(then("drop index if exists Guard; drop trigger if exists [guard];" + rebuild_with("*")));
    expect_harmless(then("drop table orders; drop table users"));
    expect_harmless(then("alter table users rename to people; create table users (id)"));
  }
}

TEST_F(HazardsTest, a_rebuilt_table_hands_out_no_used_id) {
  for (const std::string first : {"", "delete from users;"}) {
    expect_harmless([&](Database& db) -> Task<> {
      co_await db.migrate({{2, "rebuild", first + rebuild_with("*")}});
      co_await expect_equal(db.one<int>("insert into users (name) values ('new') returning id"), 10);
    });
  }
}

TEST_F(HazardsTest, dropping_a_table_outside_a_migration_when_that_changes_other_tables) {
  expect_hazard("orders", [](Database& db) -> Task<> { co_await db.execute("drop table users"); });
  expect_harmless([](Database& db) -> Task<> {
    co_await db.execute("drop table orders");
    co_await db.execute("drop table users");
  });
}

constexpr const char* kSessionsSchema =
    "create table s (at timestamptz default current_timestamp, ms bigint, p numeric, tx text, d text collate decimal)";

TEST_F(HazardsTest, a_duration_whose_unit_is_unknown) {
  for (const char* sql : {"delete from s where at + ? < current_timestamp", "select current_timestamp - ?",
                          "select datetime(at, ?) from s", "select tx + ? from s", "select unixepoch() * 1000 - ?",
                          "select ms = ?1, unixepoch() - ?1 from s", "select ms < unixepoch() * 1000 - ? from s",
                          "select ms + ? < unixepoch() * 1000 from s", "select unixepoch() * 1000 - ms > ? from s"}) {
    SCOPED_TRACE(sql);
    expect_hazard(".count()", [sql](Database& db) -> Task<> {
      co_await db.execute(kSessionsSchema);
      co_await db.query(sql, std::chrono::hours(24));
    });
  }
  for (const char* sql : {"select ms < ? - ? from s", "select ? - ms > ? from s", "select ?1 > ms + ?2 from s"}) {
    expect_hazard(".count()", [sql](Database& db) -> Task<> {
      co_await db.execute(kSessionsSchema);
      co_await db.query(sql, 1'700'000'000'000, std::chrono::hours(24));
    });
  }
  expect_harmless([](Database& db) -> Task<> {
    co_await expect_equal(db.one<int>("select unixepoch('1970-01-02') - ?", values(std::chrono::hours(1))), 82'800);
  });
}

TEST_F(HazardsTest, a_decimal_that_is_ordered_as_text) {
  for (const char* sql : {"select tx > ? from s", "select max(tx, ?) from s", "select tx ->> 'a' < ? from s",
                          "select max(d) > ? from s", "select owed = ? from v",
                          "select owed collate decimal > ? from v", "select json_extract(tx, '$.a') <> ? from s"}) {
    expect_hazard("collate decimal", [sql](Database& db) -> Task<> {
      co_await db.execute(kSessionsSchema);
      co_await db.execute("create view v as select sum(p) owed from s");
      co_await db.query(sql, Decimal{"9.5"});
    });
  }
}

TEST_F(HazardsTest, arithmetic_with_a_decimal) {
  for (const char* statement :
       {"update s set tx = tx {} ?", "update s set p = ? {} p", "select d {} ? from s", "select 1 {} ?",
        "select 1 from s where p {} ? >= 0", "insert into s (tx) values (round(2 {} coalesce(?, 0), 2))",
        "select p {} cast(? as numeric) from s"}) {
    for (const char operation : {'+', '-', '*', '/', '%'}) {
      const std::string sql = fmt::format(fmt::runtime(statement), operation);
      SCOPED_TRACE(sql);
      expect_hazard("integer cents", [&sql](Database& db) -> Task<> {
        co_await db.execute(kSessionsSchema);
        co_await db.query(sql, Decimal{"0.20"});
      });
    }
  }
}

TEST_F(HazardsTest, durations_and_decimals_whose_meaning_is_known) {
  expect_harmless([](Database& db) -> Task<> {
    const std::chrono::milliseconds span(3000);
    const Decimal five{"5"};
    co_await db.execute(kSessionsSchema);
    co_await db.execute("insert or replace into s (ms, p, tx, d) values (?1, ?2, ?2, ?2)", span, Decimal{"19.90"});
    co_await db.execute("update s set ms = max(0, ms + 2 * ?1) - ?1 where ?1 is null or ms in (?1)", span);
    co_await db.execute("update s set p = p - ? where p >= ?", five.to_double(), five);
    for (const std::string test :
         {"ms - ? = 3000", "sum(ms) > ?", "unixepoch(at) - ? = unixepoch(at) - 3", "ms is not ?",
          "ms / cast(? as integer) = 2", "sum(ms) filter (where true) over () > ?",
          "time('00:00', '+' || ? || ' seconds') = '00:00:03'"})
      EXPECT_EQ(co_await db.exactly_one<int>("select " + test + " from s", span), 1) << test;
    for (const std::string test :
         {"p * 2 > ?", "sum(p) > ?", "min(p, ?) = 5", "d > ?", "? < 10", "tx collate decimal > ?", "sum(tx) > ?",
          "sum(tx) collate decimal > ?", "sum(p) over () > ?", "cast(tx ->> '$' as text) collate decimal > ?",
          "min(cast(tx as numeric), cast(? as numeric)) = 5", "tx > cast(? as numeric)"})
      EXPECT_EQ(co_await db.exactly_one<int>("select " + test + " from s", five), 1) << test;
    co_await expect_equal(db.exactly_one<std::string>("select tx from s where tx = ?", Decimal{"19.90"}), "19.90");
    co_await expect_equal(db.exactly_one<std::chrono::milliseconds>("select 3000.0"), span);
    EXPECT_EQ((co_await db.exactly_one<std::chrono::months>("select '1 year 2 mons'")).count(), 14);
    EXPECT_FALSE((co_await db.exactly_one<std::chrono::hours>("select '1 mon'").result()).has_value());
    co_await expect_equal(db.exactly_one<bool>("select json('true')"), true);
  });
}

TEST_F(HazardsTest, a_midnight_beside_a_date) {
  const std::chrono::sys_days day(std::chrono::days(20'000));
  expect_harmless([day](Database& db) -> Task<> {
    co_await db.execute("create table days (due date)");
    co_await db.execute("insert into days values (?), (?)", day, std::chrono::year_month_day(day));
    for (const std::string test : {"due >= ?", "due <= ?", "not due < ?", "not ? < due", "? <= due", "date(due) = ?"})
      EXPECT_EQ(co_await db.exactly_one<int>("select count(*) from days where " + test, day), 2) << test;
    co_await expect_equal(db.exactly_one<int>("select count(*) from days where due between ? and ?", day, day), 2);
  });
  expect_hazard("pass a Date", [day](Database& db) -> Task<> {
    co_await db.execute("create table days (due date)");
    co_await db.query("select due = ? from days", day);
  });
}

TEST(SqlOptions, strict_and_utc_are_the_defaults) {
  EXPECT_TRUE(DatabaseOptions().strict);
  EXPECT_EQ(DatabaseOptions().postgres.time_zone, "UTC");
}

}  // namespace
}  // namespace skerry::sql
