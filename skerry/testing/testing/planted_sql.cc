// SPDX-License-Identifier: Apache-2.0
//
// The service of sql_check_test.cc. A comment says what the check must report for its line; no handler ever runs.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/model.h"
#include "skerry/service/api_client.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

namespace skerry::testing {
namespace planted_sql {

enum class Species : std::uint8_t { kCat };
BOOST_DESCRIBE_ENUM(Species, kCat)

struct Owner {
  std::int64_t id = 0;
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Owner, (), (id, name))

struct Pet {
  Uuid id;
  Species species = Species::kCat;
  Timestamp born;
  std::optional<Owner> owner;
};
BOOST_DESCRIBE_STRUCT(Pet, (), (id, species, born, owner))

constexpr const char* kRename = "update owners set name = ? where id = ?";

template <class Id>
Task<> forget(sql::Executor* db, Id id) {
  co_await db->execute("delete from owners where id = ?", id);  // mistake: argument 1 is a Uuid
}

Task<> right(sql::Database* db, Owner owner, Pet pet) {
  co_await db->execute(kRename, owner.name, owner.id);
  co_await db->insert_returning("id", "insert into visits (note) values (?)", "Ann");
  co_await db->one<std::uint64_t>("select note from visits where note = ?", std::uint64_t{1});
  co_await db->execute("insert into pets values (?, ?, ?, ?, ?)", pet.id, pet.species, pet.born, nullptr, Decimal{"1"});
  co_await db->query<Pet>(R"(select p.*, o.name as owner_name from pets p left join owners o on o.id = p.owner_id
                             where o.id in (?) and p.fee * 2 > ? limit ?)",
                          std::vector{1, 2}, 1.5, 10);
  co_await db->one<int>("select count(*) from owners where name like ? || '%'", std::optional<std::string>());
  co_await db->stream<Owner>("select * from owners", [](Owner) -> Task<> { co_return; });
  co_await forget(db, 1);
}

Task<> wrong(sql::Database* db, Owner owner, Pet pet) {
  co_await db->query("select nmae from owners");                 // mistake: nmae
  co_await db->query("select * from owner");                     // mistake: owner
  co_await db->query("selct * from owners");                     // mistake: selct
  co_await db->execute(kRename, owner.name);                     // mistake: got 1 arguments for 2
  co_await db->execute(kRename, pet.born, owner.name);           // mistake: argument 2 is text, but the column id
  co_await db->execute("update pets set born = ?", 5);           // mistake: argument 1 is an integer
  co_await db->one<Owner>("select id from owners");              // mistake: no column "name"
  co_await db->one<Owner>("select id, id as name from owners");  // mistake: the member name is text
  co_await db->one<int>("select name from owners");              // mistake: the result is an integer
  co_await db->one<int>("select * from owners");                 // mistake: expected one column, got 2
  co_await db->one<int>("delete from owners");                   // mistake: returns no rows
  co_await forget(db, pet.id);
  co_await db->insert_returning("idd", "insert into visits (note) values ('')");   // mistake: idd
  co_await db->insert_returning("note", "insert into visits (note) values ('')");  // mistake: the key is an integer
  co_await db->insert_returning("id", "insert into visits (note) values ('') returning id");  // mistake: without
  const auto ignore = [](Owner) -> Task<> { co_return; };
  co_await db->stream<Owner>(sql::Query("select * from owners where idd > ?", 0), ignore);  // mistake: idd
}

Task<> beyond_the_check(sql::Database* db, Owner owner, std::string text) {
  co_await db->query(text);                                                      // gap: no constant
  co_await db->query("select * from later /* unchecked */");                     // gap: marked as unchecked
  co_await db->execute("delete from owners where id = :id", sql::named(owner));  // gap: have names
}

}  // namespace planted_sql

void set_up_planted_sql(Service& app) {
  sql::Database& db = app.database({"create table owners (id bigint primary key, name text)",
                                    "create table pets (id char(36), species text, born timestamp, owner_id bigint, "
                                    "fee numeric(9, 2))",
                                    "create table visits (id serial primary key, note text)"});
  const ApiClient vet(app, "vet", {.url = "https://vet.example", .key = ApiKey::bearer("")});
  app.post("/", [&db]() -> Task<> {
    co_await planted_sql::right(&db, {}, {});
    co_await planted_sql::wrong(&db, {}, {});
    co_await planted_sql::beyond_the_check(&db, {}, {});
  });
}

}  // namespace skerry::testing
