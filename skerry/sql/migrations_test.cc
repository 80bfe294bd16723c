// SPDX-License-Identifier: Apache-2.0
#include <sqlite3.h>

#include <filesystem>
#include <string>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/sql/database.h"
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql {
namespace {

class MigrationsTest : public SqlTest {
 protected:
  static const std::vector<Migration>& steps() {
    static const std::vector<Migration> kSteps{
        {1, "users", "create table users (id integer primary key); -- a comment\ninsert into users values (1);"},
        {2, "names", "alter table users add column name text; update users set name = 'anna';"}};
    return kSteps;
  }

  /// Runs the migrations and returns the error text, or "ok".
  std::string migrated(std::vector<Migration> list) {
    const auto result = run([&]() -> Task<> {
      auto db = co_await Database::open({.path = path()});
      co_await db->migrate(list);
    });
    return result ? "ok" : result.error().to_string();
  }

  template <class T>
  T answer(std::string sql) {
    return run([&]() -> Task<T> {
             auto db = co_await Database::open({.path = path()});
             const auto value = co_await db->template one<T>(sql);
             co_return *value;
           })
        .value();
  }
};

TEST_F(MigrationsTest, steps_run_once_and_in_the_order_of_their_versions) {
  EXPECT_EQ(migrated({steps()[1], steps()[0]}), "ok");
  EXPECT_EQ(migrated(steps()), "ok");
  EXPECT_EQ(answer<std::string>("select name from users"), "anna");
  EXPECT_EQ(answer<int>("select count(*) from skerry_migrations"), 2);
}

TEST_F(MigrationsTest, applies_new_step_to_existing_database) {
  EXPECT_EQ(migrated({steps()[0]}), "ok");
  EXPECT_EQ(migrated(steps()), "ok");
  EXPECT_EQ(answer<std::string>("select name from users"), "anna");
}

TEST_F(MigrationsTest, older_program_ignores_newer_steps) {
  EXPECT_EQ(migrated(steps()), "ok");
  EXPECT_EQ(migrated({steps()[0]}), "ok");
  EXPECT_EQ(answer<std::string>("select name from users"), "anna");
}

TEST_F(MigrationsTest, rejects_step_modified_after_it_ran) {
  EXPECT_EQ(migrated(steps()), "ok");
  auto changed = steps();
  changed[0].script += " ";
  EXPECT_EQ(migrated(changed),
            "FAILED_PRECONDITION: migration 1 (users) was changed after it had been applied; restore it and add a new "
            "migration");
}

TEST_F(MigrationsTest, failed_step_rolls_back_all_steps) {
  auto broken = steps();
  broken.push_back({3, "broken", "create table more (x); create table users (x);"});
  EXPECT_EQ(migrated(broken), "INTERNAL: migration 3 (broken): prepare: table users already exists");
  EXPECT_EQ(answer<int>("select count(*) from sqlite_schema"), 0);
  EXPECT_EQ(migrated(steps()), "ok");
}

TEST_F(MigrationsTest, versions_are_positive_and_unique) {
  EXPECT_EQ(migrated({{0, "zero", ""}}),
            "INVALID_ARGUMENT: migration zero has the invalid version 0; versions start at 1");
  EXPECT_EQ(migrated({{1, "a", ""}, {1, "b", ""}}), "INVALID_ARGUMENT: duplicate migration version 1");
}

TEST_F(MigrationsTest, processes_that_start_together_apply_each_step_and_fill_once) {
  const int finished = run_in_processes(4, [this] {
    const auto started = run([this]() -> Task<> {
      auto db = co_await Database::open({.path = path(), .busy_limit = std::chrono::milliseconds(60'000)});
      co_await db->migrate(steps());
      co_await db->fill_once("users", [](Transaction& tx) -> Task<> {
        for (int i = 10; i < 500; ++i) co_await tx.execute("insert into users values (?, 'more')", i);
      });
      const auto users = co_await db->one<int>("select count(*) from users");
      if (users != 491) co_await Error::internal("{} users", users.value_or(0));
    });
    if (!started) std::fprintf(stderr, "%s\n", started.error().to_string().c_str());
    return started.has_value();
  });
  EXPECT_EQ(finished, 4);
  EXPECT_EQ(answer<int>("select count(*) from users"), 491);
}

TEST_F(MigrationsTest, a_start_waits_beyond_the_busy_limit_for_the_fill_of_another_instance) {
  expect_ran(run([this]() -> Task<> {
    auto first = co_await Database::open({.path = path()});
    auto second = co_await Database::open({.path = path(), .busy_limit = std::chrono::milliseconds(1)});
    co_await first->migrate({steps()[0]});
    co_await with_scope([&](Scope& scope) -> Task<> {
      co_await first->fill_once("users", [&](Transaction& tx) -> Task<> {
        const auto late = co_await with_timeout(std::chrono::milliseconds(50), second->migrate(steps())).result();
        EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
        scope.go([&] { return second->migrate(steps()); });
        // These take turns with the migration, and each uses up the limit.
        for (int i = 0; i < 5; ++i) {
          const auto refused = co_await second->execute("insert into users values (8)").result();
          EXPECT_EQ(refused.error().code(), Code::kUnavailable);
        }
        co_await tx.execute("insert into users values (7)");
      });
    });
    co_await expect_equal(second->one<int>("select count(*) from users where name = 'anna'"), 2);
  }));
}

TEST_F(MigrationsTest, failed_fill_is_retried_by_next_caller) {
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path()});
    co_await db->migrate(steps());
    const auto failed = co_await db
                            ->fill_once("users",
                                        [](Transaction& tx) -> Task<> {
                                          co_await tx.execute("insert into users values (7, 'seven')");
                                          co_await Error::unavailable("the file is not there yet");
                                        })
                            .result();
    EXPECT_EQ(failed.error(), Error::unavailable("the file is not there yet"));
    co_await expect_equal(db->one<int>("select count(*) from users"), 1);
    const auto fill = [](Transaction& tx) -> Task<> { co_await tx.execute("insert into users values (7, 'seven')"); };
    co_await expect_equal(db->fill_once("users", fill), true);
    co_await expect_equal(db->fill_once("users", fill), false);
    co_await expect_equal(db->one<int>("select count(*) from users"), 2);
  }));
}

constexpr const char* kRebuildUsers =
    "create table new_users (id integer primary key, age int); insert into new_users (id) select id from users;"
    "drop table users; alter table new_users rename to users;";

Migration users_with_orders(std::string_view action = "on delete cascade") {
  return {1, "orders",
          fmt::format("create table users (id integer primary key); insert into users values (1), (2);"
                      "create table orders (user references users {}); insert into orders values (1), (1), (2);",
                      action)};
}

TEST_F(MigrationsTest, rebuilding_a_table_keeps_the_rows_of_its_children) {
  for (const char* action : {"on delete cascade", "on delete set null", ""}) {
    for (const std::string start : {"pragma foreign_keys=off;", "pragma defer_foreign_keys=on;", ""}) {
      std::filesystem::remove(path());
      EXPECT_EQ(migrated({users_with_orders(action), {2, "rebuild", start + kRebuildUsers}}), "ok") << start << action;
      EXPECT_EQ(answer<int>("select count(user) from orders"), 3) << start << action;
    }
  }
}

TEST_F(MigrationsTest, a_migration_that_leaves_rows_without_parents_is_rolled_back) {
  EXPECT_EQ(migrated({users_with_orders()}), "ok");
  for (const char* script : {"drop table users", "pragma foreign_keys = 0; delete from users; pragma foreign_keys = 1",
                             "alter table users rename to old; create table users (id integer primary key);"
                             "insert into users select * from old; drop table old"}) {
    const std::string outcome = migrated({users_with_orders(), {2, "lossy", script}});
    EXPECT_TRUE(outcome.starts_with("FAILED_PRECONDITION: 3 rows of orders would refer")) << outcome;
    EXPECT_EQ(answer<int>("select count(*) from orders join users on id = user"), 3);
  }
  EXPECT_EQ(migrated({users_with_orders(), {2, "both", "drop table users; drop table orders"}}), "ok");
}

TEST_F(MigrationsTest, deletes_cascade_after_a_rebuild) {
  EXPECT_EQ(
      migrated({users_with_orders(),
                {2, "rebuild", std::string(kRebuildUsers) + "delete from users where id = 2; pragma foreign_keys=off"},
                {3, "clean", "delete from users"}}),
      "ok");
  EXPECT_EQ(answer<int>("select count(*) from orders"), 0);
}

TEST_F(MigrationsTest, rows_that_had_no_parents_before_do_not_stop_a_rebuild) {
  EXPECT_EQ(migrated({users_with_orders()}), "ok");
  sqlite3* other_program = nullptr;
  ASSERT_EQ(sqlite3_open(path().c_str(), &other_program), SQLITE_OK);
  EXPECT_EQ(
      sqlite3_exec(other_program, "pragma foreign_keys=off; insert into orders values (9)", nullptr, nullptr, nullptr),
      SQLITE_OK);
  sqlite3_close(other_program);
  EXPECT_EQ(migrated({users_with_orders(), {2, "rebuild", kRebuildUsers}}), "ok");
  EXPECT_EQ(answer<int>("select count(*) from orders"), 4);
}

TEST_F(MigrationsTest, the_pragma_as_a_statement_of_its_own_protects_a_later_rebuild_and_leaves_the_keys_on) {
  EXPECT_EQ(migrated({users_with_orders()}), "ok");
  expect_ran(run([this]() -> Task<> {
    auto db = co_await Database::open({.path = path()});
    co_await db->query("pragma foreign_keys = off");
    co_await db->transaction([](Transaction& tx) { return tx.script(kRebuildUsers); });
    co_await db->execute("delete from users where id = 2");
    co_await expect_equal(db->one<int>("select count(*) from orders"), 2);
  }));
}

}  // namespace
}  // namespace skerry::sql
