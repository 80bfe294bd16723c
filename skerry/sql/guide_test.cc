// SPDX-License-Identifier: Apache-2.0
//
// Runs the samples of docs/sql.md.
#include <boost/describe/class.hpp>

#include <cstdint>
#include <string>
#include <vector>

#include "skerry/sql/database.h"
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql_guide {

struct User {
  std::string name;
  int points = 0;
};
BOOST_DESCRIBE_STRUCT(User, (), (name, points))

class SqlGuide : public sql::SqlTest {};

TEST_F(SqlGuide, migrates_writes_and_reads) {
  const std::string file = path();
  sql::expect_ran(run([&]() -> Task<> {
    auto db = co_await sql::Database::open({.path = file});
    co_await db->migrate({{1, "users", "create table users (id integer primary key, name text, points int) strict"}});

    auto id = co_await db->one<std::int64_t>("insert into users (name, points) values (?, 0) returning id", "Ada");
    auto changed = co_await db->execute("update users set points = ? where id = ?", 10, id);
    auto users = co_await db->query<User>("select name, points from users order by name");

    EXPECT_EQ(id, 1);
    EXPECT_EQ(changed, 1);
    EXPECT_EQ(users.at(0).points, 10);

    co_await db->transaction([&](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("update users set points = points - 3 where id = ?", id);
      co_await tx.execute("insert into users (name, points) values (?, 3)", "Grace");
    });

    co_await sql::expect_equal(db->query<int>("select points from users order by id"), std::vector<int>{7, 3});
  }));
}

}  // namespace skerry::sql_guide
