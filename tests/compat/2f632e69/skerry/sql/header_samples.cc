// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include <boost/describe/class.hpp>

#include <cstdint>
#include <optional>
#include <string>

#include "skerry/sql/database.h"
#include "skerry/sql/executor.h"
#include "skerry/sql/patch.h"
#include "skerry/sql/row.h"
#include "skerry/sql/upsert.h"
#include "skerry/sql/value.h"

namespace skerry::sql::samples {

struct User {
  std::string name;
  int age = 0;
};
BOOST_DESCRIBE_STRUCT(User, (), (name, age))

Task<> row(Database& db, int id) {
  auto user = co_await db.one<User>("select name, age from users where id = ?", id);  // std::optional<User>
  auto count = co_await db.one<std::int64_t>("select count(*) from users");
}

Task<> partial_update(Database& db, User change, int id) {
  auto user = co_await sql::patch<User>(db, "update users set {changes} where id = ? returning *", change, id);
}

Task<> database(std::string sku) {
  auto db = co_await sql::Database::open({.path = "shop.db"});
  co_await db->migrate({{1, "stock", "create table stock (sku text primary key, amount int) strict"}});
  auto amount = co_await db->transaction([&](sql::Transaction& tx) -> Task<std::optional<int>> {
    co_await tx.execute("update stock set amount = amount - ? where sku = ?", 2, sku);
    co_return co_await tx.one<int>("select amount from stock where sku = ?", sku);
  });
}

Task<> executor(Executor& db, int id, std::string sku) {
  auto user = co_await db.one<User>("select name, age from users where id = ?", id);
  auto skus = co_await db.query<std::string>("select sku from products order by sku limit ?", 20);
  auto changed = co_await db.execute("update products set stock = stock - ? where sku = ?", 2, sku);
}

Task<> query(Executor& db, std::optional<std::string> name) {
  sql::Query query("select name, age from users where age >= :age", sql::named("age", 18));
  query.append_if("and name = ?", name).append("order by name limit ?", 20);
  auto users = co_await db.query<User>(query.timeout(std::chrono::seconds(2)));
}

Task<> migration_set(Database& db) {
  // A line of its own, as in the header.
  co_await db.migrate(sql::MigrationSet::from_folder("migrations"));
}

Task<> upsert_tag(Database& db) {
  co_await db.execute(sql::upsert(db, "insert into tags (name) values (?) on conflict do nothing"), "new");
}

Task<> value(Database& db, std::string name, std::string bytes) {
  co_await db.execute("insert into files values (?, ?, ?)", name, 12, Blob{bytes});
}

}  // namespace skerry::sql::samples
