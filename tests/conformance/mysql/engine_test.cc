// SPDX-License-Identifier: Apache-2.0
#include <fmt/ranges.h>

#include "tests/conformance/mysql/fixture.h"

#include "skerry/base/json.h"
#include "skerry/base/time_types.h"
#include "skerry/sql/internal/statement_check.h"
#include "skerry/sql/patch.h"
#include "skerry/sql/testing/marks.h"
#include "skerry/sql/upsert.h"

namespace skerry::sql {
namespace {

Task<> expect_stored(Database& db, std::string type, Value value, std::optional<Value> read = std::nullopt) {
  co_await db.execute(fmt::format("create table one (v {})", type));
  co_await db.execute("insert into one values (?)", value);
  const Value found = co_await db.exactly_one<Value>("select v from one");
  EXPECT_TRUE(found == read.value_or(value)) << type;
  co_await db.execute("drop table one");
}

TEST_F(Mysql, values_come_back_as_they_were_stored) {
  with_database([](Database& db) -> Task<> {
    const std::vector<std::pair<std::string, Value>> cases{{"tinyint", -128},
                                                           {"smallint unsigned", 65535},
                                                           {"mediumint", -5},
                                                           {"int unsigned", 4'000'000'000},
                                                           {"bigint", INT64_MIN},
                                                           {"bigint unsigned", "18446744073709551615"},
                                                           {"bit(9)", 258},
                                                           {"year", 2026},
                                                           {"float", 0.1},
                                                           {"double", 1.0 / 3},
                                                           {"decimal(30, 2)", "1234567890123456789012345678.90"},
                                                           {"int", {}},
                                                           {"text", std::string("😀\0'\\ ", 8)},
                                                           {"text", ""},
                                                           {"enum('a', 'b')", "b"},
                                                           {"json", "[1]"},
                                                           {"date", "2024-02-29"},
                                                           {"time(6)", "-100:02:03.000004"},
                                                           {"blob", Blob{std::string("\0\xff", 2)}},
                                                           {"varbinary(9)", Blob{}},
                                                           {"longblob", Blob{std::string(17 << 20, '\xfe')}}};
    for (const auto& [type, value] : cases) co_await expect_stored(db, type, value);
    const Timestamp time = std::chrono::sys_days(2026y / 1 / 31) + 1us;
    for (const char* type : {"datetime(6)", "timestamp(6)"})
      co_await expect_stored(db, type, values(time)[0], "2026-01-31 00:00:00.000001");
    co_await expect_equal(db.exactly_one<Timestamp>("select from_unixtime(60)"), Timestamp(60s));
    co_await expect_error_with("max_allowed_packet", db.execute("select ?", std::string(21 << 20, 'x')));
  });
}

TEST_F(Mysql, keys_that_differ_in_case_or_a_trailing_space_stay_different) {
  with_counter([](Database& db) -> Task<> {
    co_await expect_equal(db.execute("insert into t (k) values ('N'), ('n '), ('ñ')"), 3);
    co_await expect_equal(db.exactly_one<std::string>("select k from t where k = ?", "n "), "n ");
    co_await expect_equal(
        db.exactly_one<int>("select count(*) from t where k not in (?1) and not k in (?1)", std::vector<int>()), 4);
  });
}

struct CounterChange {
  Patch<int> v;
};
BOOST_DESCRIBE_STRUCT(CounterChange, (), (v))

TEST_F(Mysql, an_update_counts_the_rows_that_it_matches) {
  with_counter([](Database& db) -> Task<> {
    const auto change = co_await parse_json<CounterChange>(R"({"v":0})");
    co_await expect_equal(patch(db, "update t set {changes} where k = ?", change, "n"), 1);
    co_await expect_error_with("multiple assignments", patch(db, "update t set v = 1, {changes}", change));
    for (const int count : {1, 0})
      co_await expect_equal(db.execute(upsert(db, "insert into t (k) values ($1) on conflict do nothing"), "a"), count);
  });
}

TEST_F(Mysql, errors_have_the_codes_of_the_other_engines_and_no_values) {
  options_.max_rows = 1;
  with_counter([](Database& db) -> Task<> {
    co_await db.execute("create table u (a varchar(9), b int not null, unique (b, a))");
    const std::vector<std::pair<const char*, const char*>> cases{
        {"insert into u values ('secret', 1), ('secret', 1)", "ALREADY_EXISTS"},
        {"update t set v = -1", "FAILED_PRECONDITION"},
        {"insert into u (a) values ('')", "FAILED_PRECONDITION"},
        {"update t set v = 'secret'", "INVALID_ARGUMENT"},
        {"update t set k = repeat('secret', 9)", "INVALID_ARGUMENT"},
        {"select 1 union select 2", "RESOURCE_EXHAUSTED"},
        {"select ?", "INTERNAL"},
        {"delete from t; delete from u", "INTERNAL"},
        {"commit", "INTERNAL"},
        {"set autocommit = 0", "INTERNAL"},
        {"", "INTERNAL"}};
    for (const auto& [sql, code] : cases) {
      const auto done = co_await db.query(sql).result();
      const Error error = done ? Error::unknown("none") : done.error();
      EXPECT_EQ(code_name(error.code()), code) << error.to_string();
      EXPECT_FALSE(error.to_string().contains("secret") || mark_of(error) == "public") << error.to_string();
      EXPECT_EQ(fmt::to_string(fmt::join(duplicate_columns(error), " ")), sql == cases[0].first ? "b a" : "");
    }
    co_await expect_error_with("INVALID_ARGUMENT", db.execute("update t set k = ?", "\xff"));
    co_await expect_error_with("UNIMPLEMENTED: MySQL", db.notify("a"));
  });
}

TEST_F(Mysql, concurrent_transactions_on_all_workers_lose_no_update) {
  options_.postgres.max_connections = 3;
  with_counter([](Database& db) -> Task<> {
    const std::vector<TransactionOptions> all{
        {}, {.isolation = Isolation::kRepeatableRead}, {.lock = "n", .attempts = 1}};
    for (const TransactionOptions& options : all) {
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 30; ++i)
          scope.go_on(Runtime::current().worker(i % 2), [&] { return db.transaction(options, increment); });
        co_return;
      });
    }
    co_await expect_equal(counter(db), 90);
  });
}

TEST_F(Mysql, a_failed_statement_fails_its_transaction_unless_it_is_in_a_savepoint) {
  with_counter([](Database& db) -> Task<> {
    co_await expect_error_with("an earlier statement failed", db.transaction([](Transaction& tx) -> Task<> {
      co_await increment(tx);
      (void)co_await tx.execute("update t set v = -1").result();
    }));
    const char* add = "update t set v = v + ?";
    const std::vector<Statement> batch{{add, values(5)}, {add, values(-9)}, {add, values(5)}, {"drop table t"}};
    co_await expect_error_with("FAILED_PRECONDITION", db.batch(batch));
    co_await db.transaction([](Transaction& tx) -> Task<> {
      co_await expect_error_with("FAILED_PRECONDITION", tx.savepoint([&]() -> Task<> {
        co_await increment(tx);
        co_await tx.savepoint([&] { return increment(tx); });
        co_await tx.execute("update t set v = -1");
      }));
      co_await increment(tx);
    });
    co_await expect_equal(counter(db), 1);
  });
}

TEST_F(Mysql, a_strict_database_refuses_ddl_that_would_commit_earlier_writes) {
  with_counter([](Database& db) -> Task<> {
    co_await expect_error_with("commits the earlier writes", db.transaction([](Transaction& tx) {
      return tx.script("create table a (n int); update t set v = 1; drop table a");
    }));
    co_await expect_equal(counter(db), 0);
  });
}

TEST_F(Mysql, a_stream_passes_max_rows_and_its_consumer_can_use_the_transaction) {
  options_.max_rows = 100;
  with_counter([](Database& db) -> Task<> {
    std::vector<std::vector<Value>> rows;
    for (int i = 1; i <= 1500; ++i) rows.push_back(values(std::to_string(i), i));
    co_await expect_equal(db.transaction([&](Transaction& tx) { return tx.copy_rows("t", {"k", "v"}, rows); }), 1500);
    co_await db.transaction([](Transaction& tx) -> Task<> {
      for (const int count : {0, 1, 9, 1500}) {
        int seen = 0;
        co_await tx.stream<int>(Query("select v from t where k <> 'n' order by v limit ?", count),
                                [&](int v) -> Task<> {
                                  EXPECT_EQ(v, ++seen);
                                  if (v == 600) co_await increment(tx);
                                });
        EXPECT_EQ(seen, count);
      }
    });
    co_await expect_error_with(
        "enough", db.stream<int>("select v from t", [](int) -> Task<> { co_await Error::aborted("enough"); }));
    co_await expect_equal(counter(db), 1);
  });
}

TEST_F(Mysql, prepared_statements_are_reused_and_limited_and_follow_their_table) {
  options_.postgres.max_connections = 1;
  with_counter([](Database& db) -> Task<> {
    for (int i = 0; i < 600; ++i) co_await expect_equal(db.exactly_one<int>(fmt::format("select {}", i / 2)), i / 2);
    const auto counts = co_await db.query("show status where variable_name in ('Com_stmt_close', 'Com_stmt_prepare')");
    EXPECT_EQ(counts.at(0).get<std::string>("value"), "201");
    EXPECT_EQ(counts.at(1).get<std::string>("value"), "301");
    const Row before = co_await db.exactly_one("select * from t");
    co_await db.execute("alter table t rename column k to name");
    const Row after = co_await db.exactly_one("select * from t");
    EXPECT_EQ(before.columns()[0] + after.columns()[0], "kname");
  });
}

TEST_F(Mysql, an_argument_does_not_pass_through_the_former_type_of_its_column) {
  options_.postgres.max_connections = 1;
  with_database([](Database& db) -> Task<> {
    for (const char* type : {"int", "double", "decimal(9, 2)", "date", "time"}) {
      co_await db.execute(fmt::format("create table codes (code {})", type));
      const std::string insert = fmt::format("insert into codes values (?) -- {}", type);
      co_await db.execute(insert, nullptr);
      co_await db.execute("alter table codes modify code text");
      co_await db.execute(insert, "010203");
      co_await expect_equal(db.exactly_one<std::string>("select max(code) from codes"), "010203");
      co_await db.execute("drop table codes");
    }
  });
}

TEST_F(Mysql, the_sample_of_the_guide_runs) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table tags (id serial, name varchar(20) unique)");
    auto id = co_await db.insert_returning("id", "insert into tags (name) values (?)", "new");
    EXPECT_EQ(id, 1);
    id = co_await db.transaction(
        [](sql::Transaction& tx) { return tx.insert_returning("id", "insert into tags (name) values ('a')"); });
    EXPECT_EQ(id, 2);
    EXPECT_EQ(co_await db.insert_returning("id", "insert ignore into tags (name) values ('a')"), std::nullopt);
    const std::string insert = "insert into tags (name) values ('a') on conflict (name) do ";
    EXPECT_EQ(co_await db.insert_returning("id", sql::upsert(db, insert + "update set name = excluded.name")), 2);
    EXPECT_EQ(co_await db.insert_returning("id", sql::upsert(db, insert + "nothing")), std::nullopt);
    EXPECT_EQ(co_await db.insert_returning("id", "insert tags (name) values ('a') on duplicate key update name = 'a'"),
              2);
    for (const char* rows : {"values ('a'), ('b')", "select 'a'"}) {
      const std::string upsert = fmt::format("insert into tags (name) {} on duplicate key update name = 'a'", rows);
      const auto refused = co_await db.insert_returning("id", upsert).result();
      EXPECT_TRUE(!refused && refused.error().message().contains("is for one row")) << rows;
    }
    co_await db.execute("create table plain (id int)");
    const auto without = co_await db.insert_returning("id", "insert into plain values (5)").result();
    EXPECT_TRUE(!without && without.error().message().contains("AUTO_INCREMENT"));
  });
}

TEST_F(Mysql, the_sql_check_refuses_a_key_that_is_not_the_generated_one) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table tags (id serial, uses int)");
    internal::TypedStatement insert{.sql = "insert into tags (uses) values (7)", .key_column = "uses"};
    EXPECT_EQ(co_await db.insert_returning("uses", "insert into tags (uses) values (7)"), 1);
    const std::vector<std::string> mistakes = co_await internal::check_statement(&db, insert);
    EXPECT_EQ(mistakes, std::vector<std::string>{"the key uses is not AUTO_INCREMENT"});
    insert.key_column = "id";
    EXPECT_TRUE((co_await internal::check_statement(&db, insert)).empty());
  });
}

TEST_F(Mysql, a_uuid_has_no_hyphens_in_a_column_of_32_characters) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table x (id char(32), old char(32) character set latin1)");
    const sql::Uuid id = sql::Uuid::parse("0193f0a1-b2c3-7000-8f3a-5d1c9e7b2a40").value();
    co_await db.execute("insert into x values (?, '0193f0a1b2c370008f3a5d1c9e7b2a40')", id);
    EXPECT_TRUE(co_await db.one<sql::Uuid>("select id from x where old = ? and id in (?)", id, std::vector{id}) == id);
  });
}

TEST_F(Mysql, exchanges_times_of_day_and_unsigned_numbers_exactly) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table x (u bigint unsigned primary key, t time(6))");
    const std::uint64_t top = std::numeric_limits<std::uint64_t>::max();
    const TimeOfDay opening{9h + 30min + 1us};
    co_await db.execute("insert into x values (?, ?), (?, '25:00')", top, opening, top - 1);
    co_await expect_equal(db.exactly_one<TimeOfDay>("select t from x where u = ?", top), opening);
    co_await expect_equal(db.exactly_one<std::uint64_t>("select u from x where t = ?", opening), top);
    co_await expect_equal(db.exactly_one<int>("select count(*) from x where u in (?)", std::vector{top, top - 2}), 1);
    EXPECT_FALSE(co_await db.one<TimeOfDay>("select t from x where u = ?", top - 1).result());
  });
}

TEST_F(Mysql, an_argument_does_not_pass_through_the_type_of_an_earlier_one) {
  options_.postgres.max_connections = 1;
  with_counter([](Database& db) -> Task<> {
    const char* rename = "update t set k = ?";
    const char* count = "select count(*) from t where k = ?";
    co_await db.execute(rename, 0);
    co_await expect_equal(db.exactly_one<int>(count, 0), 1);
    co_await expect_equal(db.exactly_one<int>(count, "other"), 0);
    co_await db.execute(rename, "007");
    co_await expect_equal(db.exactly_one<std::string>("select k from t"), "007");
    const std::vector<Value> all = values(1.5, nullptr, INT64_MAX, "007");
    std::vector<Statement> batch;
    for (const Value& value : all) batch.push_back({"select ?", {value}});
    const auto results = co_await db.batch(batch);
    for (std::size_t i = 0; i < all.size(); ++i) EXPECT_TRUE(results[i].rows.at(0).values()[0] == all[i]) << i;
  });
}

TEST_F(Mysql, a_statement_fails_if_the_server_cannot_convert_a_value) {
  with_counter([](Database& db) -> Task<> {
    co_await expect_error_with("INVALID_ARGUMENT", db.query("select * from t where k = ?", 0));
    co_await expect_error_with("INVALID_ARGUMENT", db.execute("delete from t where k = ?", 0));
    co_await expect_error_with("INVALID_ARGUMENT", db.query("select * from t where v = ?", "0abc"));
    co_await expect_error_with("INVALID_ARGUMENT", db.query("select now() < ?", Timestamp::max()));
    co_await expect_error_with("INTERNAL", db.execute("delete from t where k not in (values (?))", "n"));
    co_await expect_equal(db.exactly_one<bool>("select 1 / v is null from t where v = ?", "0"), true);
  });
}

TEST_F(Mysql, a_conversion_that_no_argument_causes_is_no_error) {
  with_counter([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('10A', 1), ('9', 1)");
    const std::vector<Statement> fine{
        {"select k from t order by k + 0 desc limit ?", values(1)},
        {"select k from t where k like ? order by k + 0 desc limit ?, ?", values("%", 0, 1)},
        {"select k from t where v = ? and k <> ? order by k * 1 desc", values(1, "9")},
        {"select k from t where cast(k as unsigned) = ?", values(10)},
        {"select k from t where k + 0 > ?", values(9)}};
    for (const Statement& one : fine) co_await expect_equal(db.exactly_one<std::string>(one.sql, one.arguments), "10A");
    co_await expect_error_with("success", db.batch(fine));
    for (const char* condition :
         {"k = ?", "k = ? + 0", "k in (?)", "k = cast(? as signed)", "lower(k) = ?", "max(k) = ?"}) {
      const std::string sql = fmt::format("select k from t group by k having {} order by k + 0 limit ?", condition);
      co_await expect_error_with("INVALID_ARGUMENT", db.query(sql, 0, 1));
    }
    const char* by_number = "select k from t where v = ? order by k + 0";
    const std::vector<Statement> batch{{by_number, values("1x")}, {by_number, values(1)}};
    co_await expect_error_with("INVALID_ARGUMENT", db.batch(batch));
  });
}

TEST_F(Mysql, a_batch_fails_if_the_server_cannot_convert_a_value) {
  with_counter([](Database& db) -> Task<> {
    for (const char* sql : {"select * from t where k = ?", "delete from t where k = ?"}) {
      const Statement count{"select count(*) from t where v >= ?", values(0)};
      std::vector<Statement> batch{count, {sql, values(0)}, count};
      co_await expect_error_with("INVALID_ARGUMENT", db.batch(batch));
      batch[1].arguments = values("other");
      const std::vector<StatementResult> results = co_await db.batch(batch);
      EXPECT_EQ(results.size(), 3U);
      EXPECT_EQ(results.back().rows.at(0).as<int>(), 1);
    }
  });
}

TEST_F(Mysql, a_large_result_is_whole_or_an_error) {
  with_counter([this](Database& db) -> Task<> {
    const std::string numbers = "with recursive n(i) as (select 2999 union all select i - 1 from n where i > 0) ";
    co_await expect_equal(db.execute("delete from t where v not in (" + numbers + "select i from n)"), 0);
    const std::string join = numbers + "select group_concat(repeat('x', ?) separator '') from n";
    const auto joined = co_await db.exactly_one<std::string>(join, 500);
    EXPECT_EQ(joined.size(), 1'500'000U);
    co_await expect_equal(
        db.exactly_one<std::string>("select * from (select group_concat(k) a from t group by v) g order by a"), "n");
    if (is_mariadb()) co_await expect_error_with("max_allowed_packet", db.query(join, 8'000));
    co_await expect_error_with("max_allowed_packet", db.query("select repeat(k, 30000000) from t"));
  });
}

TEST_F(Mysql, a_statement_takes_as_many_arguments_as_the_protocol_allows) {
  with_counter([](Database& db) -> Task<> {
    const char* count = "select count(*) from t where k not in (?)";
    co_await expect_equal(db.exactly_one<int>(count, std::vector<std::string>(65'535)), 1);
    co_await expect_error_with("RESOURCE_EXHAUSTED", db.query(count, std::vector<std::string>(65'536)));
  });
}

TEST_F(Mysql, long_lists_do_not_pile_up_on_the_server) {
  options_.postgres.max_connections = 1;
  with_counter([](Database& db) -> Task<> {
    for (std::size_t i = 0; i < 5; ++i) co_await db.query("select k from t where v in (?)", std::vector(6'000 + i, 1));
    const auto counts = co_await db.query("show status where variable_name in ('Com_stmt_close', 'Com_stmt_prepare')");
    const auto count = [&](std::size_t row) { return std::stoi(counts.at(row).get<std::string>("value").value()); };
    EXPECT_EQ(count(1) - count(0), 2);  // the last list, and SHOW
  });
}

TEST_F(Mysql, a_connection_gives_up_its_statements_when_the_server_has_too_many) {
  options_.postgres.max_connections = 1;
  with_database([](Database& db) -> Task<> {
    co_await db.execute("set global max_prepared_stmt_count = 30");
    for (int i = 0; i < 40; ++i) co_await expect_error_with("success", db.query(fmt::format("select {}", i)));
    co_await db.execute("set global max_prepared_stmt_count = default");
  });
}

TEST_F(Mysql, a_time_zone_that_would_shift_timestamps_is_a_hazard) {
  with_database([this](Database&) -> Task<> {
    options_.postgres.time_zone = "+08:00";
    co_await expect_error_with("shifts each Timestamp", open(url_));
  });
}

TEST_F(Mysql, a_stream_that_is_cancelled_or_times_out_frees_its_connection) {
  options_.postgres.max_connections = 1;
  with_counter([](Database& db) -> Task<> {
    Event never;
    for (const bool inside : {false, true}) {
      co_await expect_error_with("CANCELLED", with_scope([&](Scope& scope) -> Task<> {
                                   const auto read = [&](Executor& from) {
                                     return from.stream<int>("select v from t union select 1", [&](int) -> Task<> {
                                       scope.cancel();
                                       co_await never.wait();
                                     });
                                   };
                                   if (inside) {
                                     co_await db.transaction(read);
                                   } else {
                                     co_await read(db);
                                   }
                                 }));
    }
    co_await expect_error_with("DEADLINE_EXCEEDED", db.stream<int>(Query("select sleep(600) from t").timeout(20ms),
                                                                   [](int) -> Task<> { co_return; }));
    co_await db.execute("drop table t");
  });
}

TEST_F(Mysql, a_cut_value_also_fails_a_statement_without_arguments) {
  with_counter([](Database& db) -> Task<> {
    for (const char* sql : {"select repeat(k, 30000000) from t", "delete from t where repeat(k, 30000000) is null",
                            "set @long = repeat('x', 30000000)"}) {
      co_await expect_error_with("max_allowed_packet", db.execute(sql));
      co_await expect_error_with("max_allowed_packet", db.batch({{sql}, {"select v from t"}}));
      co_await expect_error_with("max_allowed_packet",
                                 db.transaction([sql](Transaction& tx) { return tx.script(sql); }));
      co_await expect_error_with("max_allowed_packet", db.migrate({{2, "cut", sql}}));
    }
    co_await expect_equal(counter(db), 0);
  });
}

TEST_F(Mysql, the_results_of_a_procedure_stay_apart) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create procedure ids(out total int) begin select 1 union select 2; set total = 77; end");
    const Statement call{"call ids(?)", values(0)};
    auto results = co_await db.batch({call});
    EXPECT_EQ(rows_as<int>(std::move(results[0].result_sets.at(0))).value(), (std::vector{1, 2}));
    EXPECT_EQ(rows_as<int>(std::move(results[0].result_sets.at(1))).value(), std::vector{77});
    co_await expect_error_with("2 results", db.query<int>(call.sql, 0));
    co_await expect_error_with("2 results", db.query(call.sql, 0));
    co_await expect_error_with("2 results", db.transaction([&](Transaction& tx) { return tx.query(call.sql, 0); }));
    co_await db.execute(call.sql, 0);
  });
}

TEST_F(Mysql, a_computed_bit_is_right_or_refused) {
  with_database([this](Database& db) -> Task<> {
    co_await db.execute("create table b (flag bit(1), small bit(8), digit bit(8), wide bit(16))");
    co_await db.execute("insert into b values (0, 12, 50, 12)");
    for (const char* sql : {"select coalesce(flag, flag), ifnull(small, small), digit from b",
                            "select max(flag), max(small), max(digit) from b",
                            "select flag, (select small from b), case when true then digit end from b"}) {
      const Row row = co_await db.exactly_one(sql);
      EXPECT_TRUE(row.values() == values(0, 12, 50)) << sql;
      co_await db.stream(sql, [&](Row streamed) -> Task<> {
        EXPECT_TRUE(streamed.values() == row.values()) << sql;
        co_return;
      });
    }
    const auto wide = co_await db.exactly_one<int>("select coalesce(wide, wide) from b").result();
    EXPECT_TRUE(is_mariadb() ? wide == 12 : !wide && wide.error().message().contains("ambiguous"));
  });
}

TEST_F(Mysql, an_argument_takes_the_form_of_its_column) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table x (id binary(16), name char(36), span time(3), ms bigint, price text)");
    const Uuid id = Uuid::random();
    co_await db.execute("insert into x values (?, ?, ?, ?, ?)", id, id, 2h, 1500ms, Decimal{"9.50"});
    co_await expect_equal(db.exactly_one<std::string>("select concat_ws(' ', span, ms, price) from x"),
                          "02:00:00.000 1500 9.50");
    co_await expect_equal(db.exactly_one<Uuid>("select id from x where id in (?) and name = ?", std::vector{id}, id),
                          id);
    co_await expect_equal(db.exactly_one<std::chrono::minutes>("select span from x where id = ?", values(id)), 2h);
    co_await expect_equal(db.exactly_one<double>("select greatest(?, ?)", Decimal{"9.50"}, Decimal{"10.00"}), 10.0);
    co_await expect_error_with("interval ? second", db.query("select now() - ?", 24h));
    co_await expect_error_with("interval ? second", db.query("select now() - interval ? hour", 90min));
  });
}

TEST_F(Mysql, an_argument_finds_its_column_in_every_kind_of_write) {
  with_database([this](Database& db) -> Task<> {
    co_await db.execute("create table x (id binary(16), span time, ms bigint, price text)");
    co_await db.execute("create procedure put(i binary(16), s time, m bigint, p text) insert x values (i, s, m, p)");
    const Uuid id = Uuid::random();
    for (const char* sql : {"insert x values (?, ?, ?, ?)", "replace x (id, span, ms, price) value (?, ?, ?, ?)",
                            "insert into x (select ?, ?, ?, ?)", "insert x set id = ?, span = ?, ms = ?, price = ?",
                            "call put(?, ?, ?, ?)"}) {
      co_await db.execute(sql, id, 2h, 1500ms, Decimal{"10.00"});
      co_await db.execute("update x set ms = ms + ? where price > ?", 1ms, Decimal{"9.5"});
      EXPECT_EQ(co_await db.execute("delete from x where id = ? and span = '02:00' and ms = 1501", id), 1) << sql;
    }
    co_await db.execute("insert x (ms) values (?)", values(37h));
    co_await db.execute("insert x (span) values (?)", values(37h));
    co_await expect_equal(db.exactly_one<std::chrono::hours>("select max(span) from x"), 37h);
    EXPECT_EQ(log_.take(), "");
  });
}

TEST_F(Mysql, a_strict_transaction_fails_when_a_procedure_has_rolled_it_back) {
  with_counter([](Database& db) -> Task<> {
    co_await db.execute("create procedure give_up() rollback");
    const Statement add{"update t set v = v + 1"};
    co_await expect_error_with("a procedure has ended", db.batch({add, {"call give_up()"}, add}));
    co_await expect_equal(counter(db), 0);
  });
}

TEST_F(Mysql, a_decimal_is_a_number_in_json) {
  with_database([](Database& db) -> Task<> {
    co_await expect_equal(db.exactly_one<std::string>("select json_array(?)", Decimal{"19.90"}), "[19.90]");
  });
}

TEST_F(Mysql, text_in_the_form_of_a_timestamp_keeps_its_zone) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table x (note text, at datetime(6))");
    const std::string text = "2026-01-31 12:30:00.000000Z";
    co_await db.execute("insert into x values (?, ?)", text, text);
    co_await expect_equal(db.execute("update x set note = ? where at = ?", text, text), 1);
    co_await expect_equal(db.exactly_one<std::string>("select note from x where at > date(?)", values(Timestamp())),
                          text);
  });
}

}  // namespace
}  // namespace skerry::sql
