// SPDX-License-Identifier: Apache-2.0
//
// How arguments reach SQLite. tests/conformance/postgres compares the results with PostgreSQL's.
#include <array>
#include <limits>
#include <string>
#include <vector>

#include "skerry/base/internal/decimal_text.h"
#include "skerry/sql/database.h"
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql {
namespace {

class ArgumentsTest : public SqlTest {};

template <class T>
Task<> expect_refusal(Task<T> task, Code code, std::string words) {
  const Result<T> result = co_await task.result();
  const Error error = result ? Error::unknown("no error") : result.error();
  EXPECT_TRUE(error.code() == code && error.message().contains(words)) << error.to_string() << ", expected " << words;
}

TEST_F(ArgumentsTest, dollar_placeholders_are_bound_by_their_numbers) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await expect_equal(db.one<std::string>("select $2 || $1 || $2 || '$1'", "a", "b"), "bab$1");
    co_await expect_equal(db.one<std::string>("select $2::text || $1::text || $1", "a", "b"), "baa");
    co_await expect_equal(db.one<std::string>("select :y || @x || :y || $z", "a", "b", "c"), "abac");
    co_await expect_equal(db.one<std::string>("select $0 || $1", "a", "b"), "ab");
    co_await expect_equal(db.one<std::string>("select ? || $2", "a", "b"), "ab");
    co_await expect_refusal(db.query("select $2 || ?", "a", "b"), Code::kInternal, "which argument $2");
  }));
}

TEST_F(ArgumentsTest, a_list_is_found_among_sqlites_own_quotes_and_names) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('a', 1), ('b', 2), ('c', 3)");
    const std::vector<int> wanted{1, 3};
    co_await expect_equal(db.one<int>("select sum(v) as [it's ?] /* /* */ from t as `'?` "
                                      "where v in (:list) and v > :low and :low >= 0",
                                      wanted, 1),
                          3);
  }));
}

TEST_F(ArgumentsTest, the_elements_of_a_list_keep_their_types) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const std::vector<Value> mixed = values(1, "2", 0.1 + 0.2, Blob{"\xff}"}, "NULL", "\"\\,}");
    for (const Value& element : mixed) co_await expect_equal(db.one<bool>("select ? in (?)", element, mixed), true);
    for (const Value& other : values("1", 2, 0.3))
      co_await expect_equal(db.one<bool>("select ? in (?)", other, mixed), false);
    const std::vector<int> many(5'000, 7);
    co_await expect_equal(db.one<bool>("select 7 in (?)", many), true);
  }));
}

TEST_F(ArgumentsTest, a_list_outside_in_is_stored_as_an_array) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const std::vector<std::vector<int>> grid{{1, 2}, {3, 4}};
    co_await expect_equal(db.one<std::string>("select ?", grid), "{{1,2},{3,4}}");
    co_await expect_equal(db.one<std::string>("select ?1 where 'a' in (?1)", std::vector<std::string>{"a"}), "{\"a\"}");
    EXPECT_EQ(Codec<std::vector<std::vector<int>>>::decode(values(grid).at(0)), grid);
    co_await expect_refusal(db.query("select 1 in (?)", grid), Code::kInternal, "must not contain lists");
  }));
}

TEST_F(ArgumentsTest, nothing_turns_into_null) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await expect_refusal(db.execute("insert into t values ('a', ?)", std::numeric_limits<double>::quiet_NaN()),
                            Code::kInvalidArgument, "NaN");
    co_await expect_refusal(db.transaction([](Transaction& tx) { return tx.script("insert into t values ('a', ?)"); }),
                            Code::kInternal, "got 0 arguments");
    co_await expect_refusal(db.transaction([](Transaction& tx) { return tx.script({"delete from t\0 where v", 22}); }),
                            Code::kInternal, "NUL");
  }));
}

TEST_F(ArgumentsTest, a_numeric_column_refuses_a_decimal_that_it_would_round) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table sums (exact text, total numeric(20,2), rough real)");
    const Decimal large{"12345678901234567.89"};
    co_await expect_refusal(db.execute("insert into sums (total) values (?)", large), Code::kInvalidArgument,
                            "sums.total");
    co_await db.execute("insert into sums values (?1, ?2, ?1)", large, Decimal{"100000.5000000000000000"});
    co_await expect_refusal(db.transaction([](Transaction& tx) -> Task<> {
      (void)co_await tx.execute("update sums set total = ?", Decimal{"0.1234567890123456789"}).result();
    }),
                            Code::kUnavailable, "rolled back");
    co_await expect_equal(db.one<Decimal>("select exact from sums"), large);
    co_await expect_equal(db.one<Decimal>("select total from sums"), Decimal{"100000.5"});
    co_await db.execute("update sums set total = ?", Decimal{"1234567890123456789"});
    co_await expect_equal(db.one<Decimal>("select total from sums"), Decimal{"1234567890123456789"});
    co_await expect_equal(db.one<Decimal>("select 0.00001"), Decimal{"0.00001"});
  }));
}

TEST_F(ArgumentsTest, a_sum_of_decimals_is_exact_or_refused) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table prices (price text)");
    const auto amounts = std::to_array<Decimal>(
        {{"0.10"}, {"0.20"}, {"19.90"}, {"-5"}, {"10000000000000000.01"}, {"123456789012345.67"}});
    int refused = 0;
    for (const Decimal& a : amounts) {
      for (const Decimal& b : amounts) {
        co_await db.execute("delete from prices");
        co_await db.execute("insert into prices values (?), (?)", a, b);
        const Result<Decimal> sum = co_await db.exactly_one<Decimal>("select sum(price) from prices").result();
        EXPECT_TRUE(sum ? *sum == a + b : sum.error().message().contains("rounded")) << a.text << " + " << b.text;
        refused += sum ? 0 : 1;
      }
    }
    EXPECT_LT(refused, 30);
    co_await expect_equal(db.one<Decimal>("select round(0.1 + 0.2, 2)"), Decimal{"0.30"});
  }));
}

TEST_F(ArgumentsTest, an_integer_column_refuses_an_unsigned_number_that_it_would_round) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table hashes (n integer)");
    co_await expect_refusal(db.execute("insert into hashes values (?)", std::numeric_limits<std::uint64_t>::max()),
                            Code::kInvalidArgument, "hashes.n");
    co_await expect_refusal(db.one<std::uint64_t>("select -1"), Code::kInternal, "-1");
  }));
}

TEST_F(ArgumentsTest, the_decimal_collation_compares_text_by_value) {
  const std::vector<std::string> ascending{"-100",
                                           "-9.99",
                                           "-0.5",
                                           "0",
                                           "1e-3",
                                           ".5",
                                           "9.99",
                                           "20",
                                           "100.00",
                                           "12345678901234567.88",
                                           "12345678901234567.89",
                                           "1E+20",
                                           "",
                                           "1.2.3",
                                           "NaN"};
  for (std::size_t i = 0; i < ascending.size(); ++i) {
    for (std::size_t j = 0; j < ascending.size(); ++j) {
      EXPECT_TRUE((skerry::internal::compare_decimals(ascending[i], ascending[j]) <=> 0) == (i <=> j))
          << ascending[i] << " " << ascending[j];
    }
  }
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t (k) values ('9.99'), ('100.00'), ('020'), ('-0.0')");
    co_await expect_equal(
        db.query<std::string>("select k from t where k collate decimal >= ? order by k collate decimal",
                              Decimal{"20.00"}),
        std::vector<std::string>{"020", "100.00"});
    co_await expect_equal(db.one<std::string>("select k from t where k collate decimal = '0'"), "-0.0");
  }));
}

TEST_F(ArgumentsTest, a_column_with_a_type_of_postgres_does_not_round_text_to_a_number) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table kinds (a jsonb, b uuid, c bytea, d bigint, e double precision, f text)");
    const std::string digits = "12345678901234567890123";
    for (const std::string column : {"a", "b", "c"}) {
      co_await expect_refusal(db.execute("insert into kinds (" + column + ") values (?)", digits),
                              Code::kInvalidArgument, "kinds." + column);
    }
    co_await db.execute("insert into kinds (e) values (?)", digits);
    co_await db.execute("insert into kinds (d, f) values (1, ?)", Decimal{"1.000000000000000001"});
  }));
}

TEST_F(ArgumentsTest, a_distant_time_keeps_its_year) {
  const auto at = [](std::int64_t seconds) { return Timestamp(std::chrono::seconds(seconds)); };
  EXPECT_EQ(Codec<Timestamp>::encode(at(2'069'872'000'000)), Value("67561-08-19 20:26:40.000000Z"));
  for (const Timestamp time : {at(253'402'300'800), at(2'069'872'000'000), at(-62'198'755'200), at(-2'069'872'000'000),
                               at(9'000'000'000'000), at(-9'000'000'000'000)}) {
    EXPECT_TRUE(Codec<Timestamp>::decode(Codec<Timestamp>::encode(time)) == time) << time.time_since_epoch().count();
  }
  for (const char* text : {"999999-01-01", "123-01-01", "1234567-01-01", "2100-02-29", "0004-02-29 BC"}) {
    EXPECT_FALSE(Codec<Timestamp>::decode(text).has_value()) << text;
  }
  EXPECT_TRUE(Codec<Timestamp>::decode("0001-01-01 BC") == at(-62'167'219'200));
}

}  // namespace
}  // namespace skerry::sql
