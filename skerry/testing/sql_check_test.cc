// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/sql_check.h"

#include <gtest/gtest.h>

#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/sql/testing/test_databases.h"

namespace skerry::testing {

void set_up_planted_sql(Service& app);

namespace {

/// Compares the entries with the comments of this kind in the service's source.
void expect_as_planted(std::vector<std::string> entries, const std::string& mark) {
  std::ifstream source(SKERRY_PLANTED_SQL);
  int number = 0;
  int planted = 0;
  for (std::string line; std::getline(source, line);) {
    const std::string place = fmt::format("{}:{}: ", SKERRY_PLANTED_SQL, ++number);
    if (!line.contains(mark)) continue;
    ++planted;
    const std::string words = line.substr(line.find(mark) + mark.size());
    const auto is_it = [&](const std::string& entry) { return entry.starts_with(place) && entry.contains(words); };
    EXPECT_EQ(std::erase_if(entries, is_it), 1U) << place << words;
  }
  EXPECT_GT(planted, 0);
  EXPECT_EQ(entries, std::vector<std::string>());
}

TEST(SqlCheck, names_each_mistake_and_each_gap_by_its_line) {
  const sql::TestDatabases databases;
  const sql::DatabaseOptions given = databases.options("given");
  const SqlReport report =
      check_sql("pets", set_up_planted_sql, {.arguments = {"--database", given.url.empty() ? given.path : given.url}});
  expect_as_planted(report.mistakes, "// mistake: ");
  expect_as_planted(report.gaps, "// gap: ");
  EXPECT_EQ(report.checked, 24U);
  EXPECT_FALSE(report.passed());

  const Result<> looked = Runtime({.workers = 1}).run([&]() -> Task<> {
    const auto db = co_await sql::Database::open({.path = given.path, .url = given.url});
    const char* traces = "select count(*) from sqlite_schema";
    if (db->engine() == sql::Engine::kPostgres) {
      traces =
          "select count(*) from (select datname from pg_database union select nspname from pg_namespace) names "
          "where datname like 'skerry_scratch%' or datname = 'pets'";
    } else if (db->engine() == sql::Engine::kMysql) {
      traces =
          "select count(*) from information_schema.schemata "
          "where schema_name like 'skerry_scratch%' or schema_name = 'pets'";
    }
    EXPECT_EQ(co_await db->exactly_one<int>(traces), 0);
  });
  EXPECT_TRUE(looked) << looked.error().to_string();
}

TEST(SqlCheck, a_migration_cannot_change_another_database) {
  const sql::TestDatabases databases;
  const sql::DatabaseOptions given = databases.options("given");
  const auto on_given = [&](const std::function<Task<>(sql::Database&)>& work) {
    return Runtime({.workers = 1}).run([&]() -> Task<> {
      const auto db = co_await databases.open("given");
      co_await work(*db);
    });
  };
  std::string table = "kept";
  ASSERT_TRUE(on_given([&](sql::Database& db) -> Task<> {
    co_await db.execute("create table kept (id int)");
    co_await db.execute("insert into kept values (1)");
    if (db.engine() == sql::Engine::kMysql)
      table = co_await db.exactly_one<std::string>("select concat(database(), '.kept')");
  }));
  const auto set_up = [&](Service& app) { app.database({"delete from " + table}); };
  EXPECT_THROW(check_sql("pets", set_up, {.arguments = {"--database", given.url.empty() ? given.path : given.url}}),
               std::runtime_error);
  EXPECT_TRUE(on_given([](sql::Database& db) -> Task<> { EXPECT_EQ(co_await db.one<int>("select id from kept"), 1); }));
}

TEST(SqlCheck, does_not_start_a_service_that_insists_on_its_own_database) {
  const disk::TemporaryDirectory folder;
  const auto set_up = [&](Service& app) {
    app.database_options().url = folder.path("real.db");
    set_up_planted_sql(app);
  };
  EXPECT_THROW(check_sql("pets", set_up), std::runtime_error);
  EXPECT_FALSE(std::ifstream(folder.path("real.db")));
}

}  // namespace
}  // namespace skerry::testing
