// SPDX-License-Identifier: Apache-2.0
//
// Runs the samples of docs/build/sql.md.
#include <boost/describe/class.hpp>

#include "tests/conformance/postgres/fixture.h"

#include "skerry/sql/json.h"

namespace skerry::sql_guide {

struct User {
  std::string name;
  int points = 0;
};
BOOST_DESCRIBE_STRUCT(User, (), (name, points))

struct Order {
  sql::Uuid id;
  sql::Timestamp placed;
  sql::Decimal total;
  std::vector<std::string> tags;
  sql::Json<User> buyer;
};
BOOST_DESCRIBE_STRUCT(Order, (), (id, placed, total, tags, buyer))

Task<> further_queries(sql::Database* db, int id, std::vector<std::string> names) {
  const std::optional<int> min_points = 5;
  int total = 0;

  User user = co_await db->exactly_one<User>("select name, points from users where id = ?", id);

  co_await db->execute("update users set name = :name, points = :points where id = :id", sql::named(user),
                       sql::named("id", id));

  sql::Query query("select name, points from users where true");
  query.append_if("and points >= ?", min_points);  // a std::optional
  if (!names.empty()) query.append("and name in (?)", names);
  auto page = co_await db->query<User>(query.append("order by name limit ?", 20));

  co_await db->stream<User>(sql::Query("select * from users where points > ?", 0), [&](User next) -> Task<> {
    total += next.points;
    co_return;
  });

  co_await db->execute(sql::Query("delete from users where points < ?", 0).timeout(std::chrono::minutes(5)));

  auto added = co_await db->execute("insert into users (name) values (?)", user.name).result();
  const bool name_is_taken = !added && sql::duplicate_columns(added.error()) == std::vector<std::string>{"name"};

  EXPECT_TRUE(name_is_taken);
  EXPECT_EQ(page.size(), 1U);
  EXPECT_EQ(total, 11);
}

Task<> on_both_engines(std::string url) {
  auto db = co_await sql::Database::open({.url = url});
  co_await db->migrate({
      {1, "users", "create table users (id integer primary key, name text, points int) strict",
       "create table users (id bigint generated always as identity primary key, name text, points int)"},
      {2, "unique names", "create unique index users_name on users (name)"},
  });

  auto id = co_await db->one<std::int64_t>("insert into users (name, points) values (?, 0) returning id", "user-1");
  auto changed = co_await db->execute("update users set points = ? where id = ?", 10, id);
  auto users = co_await db->query<User>("select name, points from users order by name");

  EXPECT_EQ(id, 1);
  EXPECT_EQ(changed, 1);
  EXPECT_EQ(users.at(0).points, 10);

  const std::vector<std::string> names{"user-1", "user-9"};
  auto found = co_await db->query<User>("select name, points from users where name in (?)", names);

  EXPECT_EQ(found.size(), 1U);

  co_await db->transaction([&](sql::Transaction& tx) -> Task<> {
    co_await tx.execute("update users set points = points - 3 where id = ?", id);
    co_await tx.execute("insert into users (name, points) values (?, 3)", "user-2");
  });

  auto results = co_await db->batch({
      {"update users set points = points + ? where name = ?", sql::values(1, "user-2")},
      {"select name, points from users order by points desc"},
  });
  std::vector<User> ranking = co_await sql::rows_as<User>(std::move(results[1].rows));

  EXPECT_EQ(ranking.at(0).points, 7);
  EXPECT_EQ(ranking.at(1).points, 4);

  auto count = co_await db->replica().one<int>("select count(*) from users");

  EXPECT_EQ(count, 2);

  co_await further_queries(db.get(), 2, names);
}

Task<> on_postgres(std::string url) {
  auto db = co_await sql::Database::open({.url = url});

  co_await db->execute("create table orders (id uuid, placed timestamptz, total numeric, tags text[], buyer jsonb)");
  const std::vector<std::string> tags{"gift", "express"};
  co_await db->execute("insert into orders values (?, now(), ?, ?, ?)", sql::Uuid::random(), sql::Decimal{"19.90"},
                       tags, sql::Json{User{"user-1", 7}});
  auto gifts = co_await db->query<Order>("select * from orders where ? = any(tags)", "gift");

  EXPECT_EQ(gifts.at(0).total.text, "19.90");
  EXPECT_EQ(gifts.at(0).tags, tags);
  EXPECT_EQ(gifts.at(0).buyer.value.points, 7);

  std::string csv;
  co_await db->transaction([&](sql::Transaction& tx) -> Task<> {
    co_await tx.copy_rows("users", {"name", "points"}, {sql::values("user-3", 5), sql::values("user-4", nullptr)});
    co_await tx.copy_out("copy users (name, points) to stdout (format csv)", [&](std::string line) -> Task<> {
      csv += line;
      co_return;
    });
  });

  EXPECT_EQ(csv, "user-1,7\nuser-2,4\nuser-3,5\nuser-4,\n");

  auto listener = co_await db->listen({"prices"});
  co_await db->notify("prices", "tea");
  const sql::Notification change = co_await listener->next();

  EXPECT_EQ(change.payload, "tea");
}

class SqlGuide : public sql::PostgresTest {};

TEST_F(SqlGuide, runs_on_sqlite) {
  const disk::TemporaryDirectory directory;
  await(on_both_engines(directory.path("shop.db")));
}

TEST_F(SqlGuide, runs_on_postgres) {
  await(on_both_engines(url_));
  await(on_postgres(url_));
  EXPECT_EQ(psql("select buyer ->> 'name', total, substr(id::text, 15, 1) from orders"), "user-1|19.90|4");
}

}  // namespace skerry::sql_guide
