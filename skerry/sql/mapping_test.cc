// SPDX-License-Identifier: Apache-2.0
//
// What Skerry refuses to write to a row, or to read from one.
#include "skerry/base/model.h"
#include "skerry/sql/database.h"
#include "skerry/sql/json.h"
#include "skerry/sql/testing/helpers.h"

// Outside the namespace skerry, whose structs may lack any member.
namespace stored_column {
struct Charge {
  std::string card;
  std::int64_t deposit;
};
BOOST_DESCRIBE_STRUCT(Charge, (), (card, deposit))
}  // namespace stored_column

namespace skerry::sql::mapping_test {

enum class Species : std::uint8_t { kCat, kUndescribed };
BOOST_DESCRIBE_ENUM(Species, kCat)

struct Animal {
  int id = 0;
  std::chrono::year_month_day born = {};
};
BOOST_DESCRIBE_STRUCT(Animal, (), (id, born))

constexpr const char* kInsert = "insert into notes values (?)";

template <class T>
Task<> expect_refused(Task<T> task, Code code, std::string words) {
  const Result<T> done = co_await std::move(task).result();
  EXPECT_TRUE(!done && done.error().code() == code && done.error().message().contains(words))
      << words << ": " << (done ? "no error" : done.error().to_string());
}

class SqlMapping : public SqlTest {
 protected:
  void with_notes(const std::function<Task<>(Database&)>& body) {
    const Result<> done = run([&]() -> Task<> {
      auto db = co_await Database::open({.path = path("mapping")});
      co_await db->execute("create table notes (v text)");
      co_await body(*db);
    });
    EXPECT_TRUE(done) << done.error().to_string();
  }
};

TEST_F(SqlMapping, what_could_not_be_read_back_is_not_stored) {
  with_notes([](Database& db) -> Task<> {
    co_await expect_refused(db.execute(kInsert, Species::kUndescribed), Code::kInternal, "BOOST_DESCRIBE_ENUM");
    co_await expect_refused(db.execute(kInsert, Animal().born), Code::kInternal, "argument 1 has a Date");
    co_await expect_refused(db.execute(kInsert, std::vector<Decimal>(1)), Code::kInternal, "a Decimal");
    co_await db.transaction([](Transaction& tx) -> Task<> {
      const std::vector<std::vector<Value>> rows{values(Decimal())};
      const std::vector<std::string> columns{"v"};
      co_await expect_refused(tx.execute_each(kInsert, rows), Code::kInternal, "a Decimal");
      co_await expect_refused(tx.copy_rows("notes", columns, rows), Code::kInternal, "a Decimal");
    });
    co_await expect_refused(db.execute(kInsert, "caf\xE9"), Code::kInvalidArgument, "UTF-8");
    co_await expect_refused(db.execute(kInsert, Json<std::string>("\xE9")), Code::kInvalidArgument, "UTF-8");
    co_await expect_equal(db.one<int>("select count(*) from notes where v <> ?", "caf\xE9"), 0);
    co_await db.execute("insert into notes values (:id)", named(Animal()));
  });
}

TEST_F(SqlMapping, a_json_column_refuses_a_renamed_member_but_not_an_added_one) {
  with_notes([](Database& db) -> Task<> {
    using Column = Json<stored_column::Charge>;
    co_await expect_refused(db.one<Column>(R"(select '{"card":"c","cents":7}')"), Code::kInternal, R"(key("cents"))");
    const Column older = co_await db.exactly_one<Column>(R"(select '{"card":"c"}')");
    EXPECT_EQ(older.value.deposit, 0);
  });
}

constexpr const char* kJoin = "select * from (select 1 as id) owners, (select 2 as id, '2020-01-31' as born) pets";

TEST_F(SqlMapping, a_member_that_matches_two_columns_is_an_error) {
  with_notes([](Database& db) -> Task<> {
    co_await expect_refused(db.query<Animal>(kJoin), Code::kInternal, "several columns \"id\"");
    co_await expect_refused(db.one<Animal>("select 1 as ID, 2 as Id"), Code::kInternal, "several columns");
    const auto exact = co_await db.exactly_one<Animal>("select 1 as ID, 2 as id, '2020-01-31' as born, 0 as x, 0 as x");
    EXPECT_EQ(exact.id, 2);
  });
}

struct Lodger {
  int id = 0;
  std::optional<int> room;
  int nights = 7;
  std::optional<Animal> pet;
  static constexpr auto kRules = rules(field(&Lodger::nights).defaulted());
};
BOOST_DESCRIBE_STRUCT(Lodger, (), (id, room, nights, pet))

TEST_F(SqlMapping, only_a_member_that_is_optional_or_defaulted_needs_no_column) {
  with_notes([](Database& db) -> Task<> {
    const std::vector<Lodger> rows = co_await db.query<Lodger>("select 1 as id");
    EXPECT_TRUE(rows.at(0).id == 1 && !rows[0].room && rows[0].nights == 7 && !rows[0].pet);
    co_await expect_refused(db.one<Lodger>("select 1 as room"), Code::kInternal, "no column \"id\"");
    co_await expect_refused(db.one<Lodger>("select 1 as id, 2 as pet_id"), Code::kInternal, "no column \"pet_born\"");
    co_await expect_refused(db.one<Lodger>("select 1 as id, 'x' as room"), Code::kInternal, "room");
    co_await expect_refused(db.one<Lodger>("select 1 as id, 2 as room, 3 as room"), Code::kInternal, "several columns");
  });
}

}  // namespace skerry::sql::mapping_test
