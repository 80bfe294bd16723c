// SPDX-License-Identifier: Apache-2.0
//
// SQL that is valid but seldom meant: it is logged, or refused with DatabaseOptions::strict.
#include <string>
#include <vector>

#include "skerry/base/internal/edition.h"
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

TEST(SqlEdition, makes_strict_and_utc_the_defaults) {
  EXPECT_FALSE(DatabaseOptions().strict);
  EXPECT_EQ(DatabaseOptions().postgres.time_zone, "");
  const edition::Scoped edition;
  EXPECT_TRUE(DatabaseOptions().strict);
  EXPECT_EQ(DatabaseOptions().postgres.time_zone, "UTC");
}

}  // namespace
}  // namespace skerry::sql
