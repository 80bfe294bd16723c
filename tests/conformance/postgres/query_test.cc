// SPDX-License-Identifier: Apache-2.0
//
// Queries, types, transactions and the pool on a healthy server, with psql on the other side and PgBouncer in between.
#include <fstream>

#include "tests/conformance/postgres/fixture.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/ports.h"

#include "skerry/async/parallel_map.h"
#include "skerry/async/wait_group.h"
#include "skerry/base/time_types.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::sql {
namespace {

class PgBouncer {
 public:
  explicit PgBouncer(std::string_view mode) {
    std::ofstream(directory_.path("users")) << fmt::format("\"postgres\" \"{}\"\n", PostgresServer::password());
    std::ofstream(directory_.path("ini")) << fmt::format(
        "[databases]\n* = host=127.0.0.1 port={}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {}\n"
        "unix_socket_dir =\nauth_type = md5\nauth_file = {}\npool_mode = {}\ndefault_pool_size = {}\n"
        "server_round_robin = 1\n",
        PostgresServer::shared().port(), port, directory_.path("users"), mode, mode == "session" ? 30 : 2);
    conformance::give_to_user(directory_.path(), "postgres");
    process_.start({"/usr/sbin/pgbouncer", directory_.path("ini")}, directory_.path("log"), {.user = "postgres"});
    process_.wait_until([this] { return conformance::accepts_connections(port); });
  }

  const std::uint16_t port = conformance::free_port();

 private:
  disk::TemporaryDirectory directory_;
  conformance::ChildProcess process_;
};

// The same tests on SQLite, on PostgreSQL, and through PgBouncer in both modes.
class CommonSql : public PostgresTest, public ::testing::WithParamInterface<std::string> {
 protected:
  DatabaseOptions options() {
    DatabaseOptions chosen{.url = url_, .schema = "order-1", .postgres = {.max_connections = 4}};
    if (GetParam() == "sqlite") chosen.url = "sqlite:" + directory_.path("db");
    if (GetParam() == "session") chosen.postgres.session_state = true;
    if (GetParam() == "session" || GetParam() == "transaction") {
      if (!pooler_) pooler_.emplace(GetParam());
      chosen.url = url_through(pooler_->port);
    }
    return chosen;
  }

 private:
  disk::TemporaryDirectory directory_;
  std::optional<PgBouncer> pooler_;
};
INSTANTIATE_TEST_SUITE_P(On, CommonSql, ::testing::Values("sqlite", "postgres", "session", "transaction"),
                         [](const auto& test) { return test.param; });

TEST_P(CommonSql, a_strict_database_refuses_a_migration_below_an_applied_one) {
  DatabaseOptions strict = options();
  strict.strict = true;
  Database& db = open(strict);
  const Migration fill{3, "fill", "insert into t values ('n', 1)"};
  await(db.migrate({fill}));
  expect_error(Code::kFailedPrecondition, db.migrate({{2, "clear", "delete from t"}, fill}));
  EXPECT_EQ(counter(db), 1);
}

TEST_P(CommonSql, files_and_streams_work_except_where_a_session_is_needed) {
  Database& db = open(options());
  const auto files =
      MigrationSet::from_files({{"2_fill.sql", "insert into t values ('a', 1), ('b', 2)"}, {"3_tidy.sql", "vacuum"}});
  if (GetParam() == "transaction") {
    EXPECT_TRUE(expect_error(Code::kFailedPrecondition, db.migrate(files)).message().contains("pooler"));
  } else {
    await(db.migrate(files));
  }
  int sum = 0;
  await(db.stream<int>(Query("select v from t where v > ?", 0), [&sum](int v) -> Task<> {
    sum += v;
    co_return;
  }));
  EXPECT_EQ(sum, 3);
}

TEST_P(CommonSql, values_survive_parameters_and_copy) {
  Database& db = open(options());
  await(db.migrate(
      {{2, "types",
        "create table x (i int, r real, f int, s text, b blob, n text, at text, d text, u text, a text) strict",
        "create table x (i bigint, r float8, f boolean, s text, b bytea, n text, at timestamptz, d numeric, u uuid, a "
        "text[])"}}));
  using List = std::vector<std::optional<std::string>>;
  const std::string text = "é'\"\\.\t\r\n?{,}\\N";
  const List list{text, std::nullopt, "NULL", ""};
  const Timestamp time(-1'234'567'890'123'456us);
  const Decimal exact{"123456789012345678901234567890.10"};
  const Uuid id = Uuid::random();
  const auto sent =
      values(INT64_MIN, 0.1 + 0.2, true, text, Blob{{'\0', '\xff', '\\'}}, nullptr, time, exact, id, list);
  await(db.transaction([&](Transaction& tx) -> Task<> {
    co_await tx.execute_each("insert into x values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", {sent});
    co_await tx.copy_rows("x", {"i", "r", "f", "s", "b", "n", "at", "d", "u", "a"}, {sent});
  }));
  const auto rows = await(db.query("select * from x where f and at < ? and u = ?", time + 1us, id));
  ASSERT_EQ(rows.size(), 2U);
  for (const Row& row : rows) {
    for (const std::size_t i : {0U, 1U, 3U, 4U, 5U}) EXPECT_TRUE(row.values()[i] == sent[i]) << row.columns()[i];
    EXPECT_TRUE(row.get<bool>("f"));
    EXPECT_TRUE(row.get<Timestamp>("at") == time);
    EXPECT_TRUE(row.get<Decimal>("d") == exact);
    EXPECT_TRUE(row.get<Uuid>("u") == id);
    EXPECT_TRUE(row.get<List>("a") == list);
  }
}

TEST_P(CommonSql, statements_have_the_same_results_and_errors) {
  Database& db = open(options());
  EXPECT_EQ(await(db.execute("insert into t values (?1, ?2), (?1 || '?', 2)", "a", 1)), 2);
  const Row totals =
      await(db.query("with c as (select v from t limit ?) select sum(v) as s, avg(v) as a from c", 5)).at(0);
  EXPECT_TRUE(totals.get<int>("s") == 3 && totals.get<double>("a") == 1.5);
  expect_error(Code::kAlreadyExists, db.execute("insert into t values ('a', 1)"));
  expect_error(Code::kFailedPrecondition, db.execute("update t set v = -1"));
  for (const char* sql :
       {"selec 1", "selec 1", "select ?", "select * from missing", "begin", "", "select 1; select 2"}) {
    expect_error(Code::kInternal, db.query(sql));
  }
  expect_error(Code::kInternal, db.one<int>("update t set v = 9 returning v"));
  expect_error(Code::kInternal, db.transaction([](Transaction& tx) { return tx.script("delete from t; commit"); }));
  expect_error(Code::kAlreadyExists,
               db.batch({{"update t set v = 8"}, {"insert into t values ('a', 1)"}, {"select sum(v) from t"}}));
  const auto results = await(db.batch({{"update t set v = v + ?", values(10)}, {"select sum(v) from t"}}));
  EXPECT_EQ(results.at(0).changes, 2);
  EXPECT_EQ(results.at(1).changes, 0);
  EXPECT_EQ(results.at(1).rows.at(0).as<int>().value(), 23);
}

TEST_P(CommonSql, placeholders_numbers_and_names_mean_the_same) {
  Database& db = open(options());
  await(db.execute("insert into t values ('1', 1), ('2', 2);\r\n"));
  await(db.execute("update t set v = $2 where k = $1; -- note", "1", 2));
  EXPECT_EQ(await(db.one<int>("select sum(v) from t where v < ?", 100'000.0)), 4);
  EXPECT_EQ(await(db.one<int>("select count(*) from t where v > cast(? as double precision)", 1.5)), 2);
  EXPECT_EQ(await(db.query("select v as userName from t")).at(0).get<int>("userName"), 2);
}

TEST_P(CommonSql, a_list_fills_in) {
  using Keys = std::vector<std::string>;
  Database& db = open(options());
  await(db.execute(R"(insert into t values ('a', 1), ('b', 2), ('{"a"}', 4), ('NULL', 8), ('d', null))"));
  const auto sum = [&](const std::string& condition, const auto&... arguments) {
    return await(db.one<int>("select coalesce(sum(v), 0) from t where " + condition, arguments...)).value();
  };
  EXPECT_EQ(sum("k in (?)", Keys{"a", "NULL", "x',\""}), 9);
  EXPECT_EQ(sum("v > ? and k NOT IN(?) and v in ( ? ) and v < ?", 0, Keys{"a"}, std::vector{1, 2, 4, 8}, 8), 6);
  EXPECT_EQ(sum("k in ($2) or v = $1 or lower(k) in ($2)", 2, Keys{"a", "null"}), 11);
  EXPECT_EQ(sum("k in (?)", Keys{}), 0);
  EXPECT_EQ(sum("k not in (?)", Keys{}), 15);
  EXPECT_EQ(sum("v not in (?)", std::vector<std::optional<int>>{1, std::nullopt}), 0);
  EXPECT_EQ(sum("k in (?)", std::optional(Keys{"b"})), 2);
  EXPECT_EQ(sum("k in (?)", R"({"a"})"), 4);  // text that only looks like a list
  for (const char* sql : {"delete from t where k not in (?, 'b')", "delete from t where k not in (lower(?))"}) {
    expect_error(Code::kInternal, db.execute(sql, Keys{"a"}));
  }

  EXPECT_EQ(sum("k = ?", values("b")), 2);
  EXPECT_EQ(sum("k = ? or v = ?", values("b", 1)), 3);
  EXPECT_EQ(sum("k in (?)", values("a", "b")), 3);
  EXPECT_EQ(sum("k in (?)", values(Keys{"a", "b"})), 3);
  expect_error(Code::kInternal, db.execute("delete from t where k <> ?", values("a", "b")));
  if (db.engine() == Engine::kPostgres) {
    EXPECT_EQ(sum("k = any(?)", Keys{"a", "b"}), 3);
    EXPECT_EQ(sum("k = any(?)", values("b")), 2);
    EXPECT_EQ(sum("array[k] <@ ?", values("b")), 2);
    EXPECT_EQ(sum("array[k] in (?::text[], ?::text[])", Keys{"a"}, Keys{"b"}), 3);
  }

  const char* touch = "update t set v = v where k in (?)";
  EXPECT_EQ(await(db.batch({{touch, values(Keys{"a", "b"})}})).at(0).changes, 2);
  await(db.transaction([&](Transaction& tx) -> Task<> {
    const std::vector<std::vector<Value>> lists{values(Keys{"a"}), values(Keys{"a", "b"}), values("d"), values(Keys{})};
    EXPECT_EQ(co_await tx.execute_each(touch, lists), 4);
    const std::vector<Statement> statements{{touch, lists[1]}};
    EXPECT_EQ((co_await tx.batch(statements)).at(0).changes, 2);
    const Keys kept{"a", "b"};
    EXPECT_EQ(co_await tx.execute("delete from t where k not in (?)", kept), 3);
  }));
}

TEST_P(CommonSql, the_current_time_is_utc_if_the_options_say_so) {
  psql(fmt::format("alter database {} set timezone = 'Asia/Kolkata'", url_.substr(url_.rfind('/') + 1)));
  DatabaseOptions in_utc = options();
  in_utc.postgres.time_zone = "UTC";
  Database& db = open(in_utc);
  await(db.execute("create table x (at timestamp default current_timestamp)"));
  const Row row = await(db.query("insert into x default values returning at, current_timestamp as now")).at(0);
  EXPECT_TRUE(row.get<Timestamp>("at").value() == row.get<Timestamp>("now").value());
}

TEST_P(CommonSql, a_savepoint_undoes_only_its_own_work) {
  Database& db = open(options());
  std::string calls;
  await(db.transaction([&](Transaction& tx) -> Task<> {
    co_await tx.savepoint([&] { return increment(tx); });
    tx.on_commit([&] { calls += "kept"; });
    Task<> undone = tx.savepoint([&]() -> Task<> {
      co_await tx.savepoint([&] { return increment(tx); });
      tx.on_commit([&] { calls += "undone"; });
      co_await tx.execute("insert into t values ('n', 0)");
    });
    expect_error(Code::kAlreadyExists, co_await undone.result());
    co_await increment(tx);
  }));
  EXPECT_EQ(counter(db), 2);
  EXPECT_EQ(calls, "kept");
}

TEST_P(CommonSql, concurrent_instances_migrate_once_and_lose_no_update) {
  const DatabaseOptions shared = options();
  std::atomic<int> commits = 0;
  run_all(4, [&]() -> Task<> {
    const auto db = co_await Database::open(shared);
    co_await db->migrate(
        {{1, "t", "create table t (k text primary key, v bigint constraint positive check (v >= 0))"}});
    co_await db->fill_once("seed", increment);
  });
  Database& db = open(shared);
  run_all(40, [&] {
    return db.transaction([&](Transaction& tx) {
      tx.on_commit([&] { ++commits; });
      return increment(tx);
    });
  });
  run_all(40, [&] { return db.transaction({.lock = "n", .attempts = 1}, increment); });
  run_all(40, [&] { return discard(db.execute("update t set v = v + 1")); });
  EXPECT_EQ(counter(db), 121);
  EXPECT_EQ(commits, 40);
  EXPECT_LE(db.stats().connections, 4U);
  if (db.engine() == Engine::kPostgres) EXPECT_EQ(psql("select v from \"order-1\".t"), "121");
  expect_error(Code::kFailedPrecondition, db.migrate({{1, "t", "select 1"}}));
}

TEST_P(CommonSql, a_deadline_or_too_many_rows_stop_the_statement) {
  DatabaseOptions limited = options();
  limited.max_rows = 100;
  Database& db = open(limited);
  const std::string endless = "with recursive c(i) as (select 1 union all select i + 1 from c) ";
  expect_error(Code::kDeadlineExceeded, with_timeout(50ms, db.query(endless + "select count(*) from c")));
  expect_error(Code::kResourceExhausted, db.query(endless + "select i from c"));
  expect_error(Code::kResourceExhausted, db.query(endless + "select i from c limit ?", INT64_MAX));
  EXPECT_EQ(await(db.query<int>(endless + "select i from c limit ?", 100)).at(99), 100);
  wait_for_sessions(0, "state <> 'idle'");
  wait_until_idle(db);
  EXPECT_EQ(counter(db), 0);
}

TEST_P(CommonSql, a_procedure_is_isolated_and_repeated_only_if_it_cannot_have_committed) {
  DatabaseOptions lenient = options();
  lenient.strict = false;  // the next test has the refusal behind a pooler
  Database& db = open(lenient);
  if (db.engine() != Engine::kPostgres) return;
  await(db.execute("insert into t values ('n', 0)"));
  await(db.execute(R"(create procedure inc(commits bool, fails bool) as $$ declare old int := v from t; begin
      assert current_setting('transaction_isolation') = 'serializable';
      update t set v = old + 1;
      if commits then commit; end if;
      if fails then raise serialization_failure; end if;
    end $$ language plpgsql)"));
  run_all(8, [&] { return discard(db.execute("call inc(false, false)")); });
  await(db.execute("do $$ begin call inc(false, false); end $$"));
  // From version 18 on, the settings that go before it put the call into a transaction block.
  if (GetParam() == "transaction" &&
      await(db.one<int>("select current_setting('server_version_num')::int")) >= 180'000) {
    expect_error(Code::kInternal, db.execute("call inc(?, ?)", true, false));
    EXPECT_EQ(counter(db), 9);
    return;
  }
  await(db.execute("call inc(?, ?)", true, false));
  EXPECT_EQ(await(db.one<std::string>("show transaction_isolation")), "read committed");
  expect_error(Code::kUnknown, db.execute("call inc(true, true)"));
  EXPECT_EQ(counter(db), 11);
}

TEST_P(CommonSql, a_strict_database_refuses_a_procedure_that_would_lose_its_settings) {
  Database& db = open(options());
  if (db.engine() != Engine::kPostgres) return;
  const auto done =
      start(discard(db.execute("do $$ begin insert into t values ('n', 1); commit; update t set v = 2; end $$"))).get();
  if (GetParam() == "transaction") expect_error(Code::kFailedPrecondition, done);
  EXPECT_EQ(counter(db), GetParam() == "transaction" ? 0 : 2);
}

TEST_P(CommonSql, a_procedure_that_needs_no_settings_may_commit) {
  DatabaseOptions plain = options();
  plain.schema.clear();
  plain.postgres.isolation = Isolation::kReadCommitted;
  Database& db = open(plain);
  if (db.engine() != Engine::kPostgres) return;
  await(db.execute("do $$ begin insert into t values ('n', 1); commit; update t set v = 2; end $$"));
  EXPECT_EQ(counter(db), 2);
}

TEST_P(CommonSql, an_argument_takes_the_type_of_its_column) {
  Database& db = open(options());
  await(db.execute("insert into t values (?, ?), (?, ?)", 7, 1500ms, true, true));
  await(db.transaction([](Transaction& tx) -> Task<> {
    co_await tx.execute_each("insert into t values (?, ?)", {values(Decimal{"1.50"}, 2h)});
    co_await tx.copy_rows("t", {"k", "v"}, {values(3min, false)});
  }));
  EXPECT_EQ(await(db.query<std::string>("select k || '=' || v from t order by v")),
            (std::vector<std::string>{"3=0", "1=1", "1.50=2", "7=1500"}));
  EXPECT_EQ(await(db.one<int>("select count(*) from t where v in (?) or k = ?", std::vector{1500ms}, true)), 2);
}

TEST_P(CommonSql, an_argument_keeps_its_meaning_on_postgresql) {
  Database& db = open(options());
  if (db.engine() != Engine::kPostgres) return;
  const auto holds = [&](const std::string& condition, const auto&... arguments) {
    const Query query("select " + condition, arguments...);
    EXPECT_EQ(await(db.transaction([&](Transaction& tx) { return tx.one<bool>(query); })), true) << condition;
    EXPECT_EQ(await(db.one<bool>(query)), true) << condition;
  };
  holds("interval '1 minute' < ? and now() - ? < now() - interval '23 hours'", 24h, 24h);
  holds("substring('abcd' from ? for ?) = 'bc' and lower('7') = ?", 2, 2, 7);
  holds(R"('{"on":true}'::jsonb ->> 'on' = ? and '{"1":5}'::jsonb -> ?::text = '5')", true, 1);
  holds("(? || ' seconds')::interval = ? * interval '1 ms' and repeat('a', ?) = 'aa'", 2s, 2000ms, std::int64_t{2});
  holds("interval '2 hours' in (?)", std::vector{1h, 2h});
  holds("(select min(x)::int = 10 from (values (greatest(?, ?)), (greatest(?, ?))) v(x)) and lower('7') = ?", 9, 10, 9,
        10, 7);
  holds("(select d = ? from (values (date '1970-01-01')) v(d))", Timestamp());
  holds("? is null", std::optional<int>());
  EXPECT_EQ(await(db.one<std::chrono::minutes>("select interval '-1 day +02:00'")), -22h);

  holds("'[4,5]'::jsonb -> ? = '5' and date '1970-01-01' < ?", 1, Timestamp(20h));
  EXPECT_EQ(await(db.one<int>("select ? as n", 7)), 7);
  EXPECT_EQ(await(db.one<std::chrono::minutes>("select ? / 2", 3h)), 90min);
  await(db.batch(
      {{"create domain span as interval"}, {"create table x (d span)"}, {"insert into x values (?)", values(1500ms)}}));
  await(db.transaction([](Transaction& tx) { return tx.copy_rows("x", {"d"}, {values(1h)}); }));
  EXPECT_EQ(await(db.one<std::chrono::milliseconds>("select sum(d) from x")), 1h + 1500ms);
  await(db.execute("insert into t values ('a', ?)", 1h));
  psql(R"(set search_path = "order-1"; drop table t; create table t (k text, v interval))");
  await(db.execute("insert into t values ('a', ?)", 1h));
  EXPECT_EQ(await(db.one<std::chrono::seconds>("select v from t")), 1h);
}

class Postgres : public PostgresTest {};

TEST_F(Postgres, exchanges_typed_values_with_psql_whatever_the_server_settings) {
  Database& db =
      open({.url = url_ + "?options=-cdatestyle%3DGerman%20-ctimezone%3DAsia/Kathmandu%20-cbytea_output%3Descape"
                          "%20-cextra_float_digits%3D0"});
  psql(R"(create table x as select timestamptz '2024-02-29 23:30:00.5Z' as at, date '2024-02-29' as day,
          timestamp 'infinity' as never, '{{1,2},{3,4}}'::int[] as grid, '[0:1]={t,f}'::bool[] as flags,
          array['\x005cff'::bytea] as blobs, float8 '-Infinity' as low)");
  const auto day = std::chrono::sys_days(2024y / 2 / 29);
  const std::vector<std::vector<int>> grid{{1, 2}, {3, 4}};
  const std::vector<bool> flags{true, false};
  const std::vector<Blob> blobs{Blob{{'\0', '\\', '\xff'}}};
  const double low = -std::numeric_limits<double>::infinity();
  const Row row = await(db.query("select * from x")).at(0);
  EXPECT_TRUE(row.get<std::chrono::system_clock::time_point>("at") == day + 23h + 30min + 500ms);
  EXPECT_TRUE(row.get<std::chrono::sys_days>("day") == day);
  EXPECT_TRUE(row.get<Timestamp>("never") == Timestamp::max());
  EXPECT_TRUE(row.get<std::vector<std::vector<int>>>("grid") == grid);
  EXPECT_TRUE(row.get<std::vector<bool>>("flags") == flags);
  EXPECT_TRUE(row.get<std::vector<Blob>>("blobs") == blobs);
  EXPECT_TRUE(row.get<double>("low") == low);
  EXPECT_EQ(await(db.one<double>("select 0.1::float8 + 0.2::float8")), 0.1 + 0.2);
  psql("delete from x");
  await(db.execute("insert into x values (?, ?, ?, ?, ?, ?, ?)", day + 1ms, day, Timestamp::min(), grid, flags, blobs,
                   low));
  EXPECT_EQ(psql("set timezone = utc; select * from x"),
            R"(2024-02-29 00:00:00.001+00|2024-02-29|-infinity|{{1,2},{3,4}}|{t,f}|{"\\x005cff"}|-Infinity)");
}

TEST_F(Postgres, reads_intervals_whatever_the_servers_style) {
  Database& db = open({.url = url_ + "?options=-cintervalstyle%3Dsql_standard"});
  EXPECT_TRUE(await(db.one<Interval>("select interval '14 months -3 days'")) == (Interval{14, -3, {}}));
}

TEST_P(CommonSql, a_column_for_large_unsigned_numbers_compares_them_by_value) {
  Database& db = open(options());
  await(db.execute(
      fmt::format("create table x (n {})", GetParam() == "sqlite" ? "text collate decimal" : "numeric(20)")));
  const std::uint64_t top = std::numeric_limits<std::uint64_t>::max();
  await(db.execute("insert into x values (?), (?), (?)", top, std::uint64_t{9}, std::uint64_t{20}));
  EXPECT_EQ(await(db.query<std::uint64_t>("select n from x where n > ? order by n", std::uint64_t{10})),
            (std::vector<std::uint64_t>{20, top}));
}

TEST_P(CommonSql, an_insert_returns_the_key_of_its_row) {
  Database& db = open(options());
  await(db.execute(fmt::format("create table tags (id {} primary key, name text unique)",
                               GetParam() == "sqlite" ? "integer" : "serial")));
  EXPECT_EQ(await(db.insert_returning("id", "insert into tags (name) values (?); -- one", "a")), 1);
  EXPECT_EQ(await(db.insert_returning("id", "insert into tags (name) select coalesce(null, 'b')")), 2);
  expect_error(Code::kInternal, db.insert_returning("id", "insert into tags (name) values ('x'), ('y')"));
  EXPECT_EQ(await(db.insert_returning("id", Query("insert into tags (name) values (?)", "c"))), 3);
  EXPECT_EQ(await(db.insert_returning("id", "insert into tags (name) values ('a') on conflict do nothing")),
            std::nullopt);
  expect_error(Code::kInternal, db.insert_returning("name", "insert into tags (name) values ('d')"));
  expect_error(Code::kInternal, db.insert_returning("id", "delete from tags"));
  expect_error(Code::kInternal, db.insert_returning("insert into tags (name) values (?)", "e"));
  EXPECT_EQ(await(db.exactly_one<int>("select count(*) from tags")), 3);
}

TEST_F(Postgres, exchanges_intervals_times_of_day_and_unsigned_numbers) {
  Database& db = open();
  await(db.execute("create table x (i interval, t time, u numeric(20), us numeric[])"));
  const Interval span{-14, 3, -(100h + 250ms)};
  const TimeOfDay opening{9h + 30min + 1us};
  const std::vector<std::uint64_t> numbers{7, std::numeric_limits<std::uint64_t>::max()};
  await(db.execute("insert into x values (?, ?, ?, ?)", span, opening, numbers[1], numbers));
  EXPECT_EQ(psql("select * from x"),
            "-1 years -2 mons +3 days -100:00:00.25|09:30:00.000001|18446744073709551615|{7,18446744073709551615}");
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(await(db.exactly_one<Interval>("select i from x where t < ?", TimeOfDay{24h})), span);
    EXPECT_EQ(await(db.exactly_one<TimeOfDay>("select t from x where u = ?", numbers[1])), opening);
    EXPECT_EQ(await(db.exactly_one<std::uint64_t>("select u from x where u in (?)", numbers)), numbers[1]);
    EXPECT_EQ(await(db.exactly_one<std::vector<std::uint64_t>>("select us from x")), numbers);
  }
  EXPECT_EQ(await(db.exactly_one<Date>("select (date '2026-01-31' + ?::interval)::date", Interval{.months = 1})),
            2026y / 2 / 28);
}

TEST_F(Postgres, reads_money_and_times_outside_the_usual_years) {
  Database& db = open({.postgres = {.time_zone = "America/New_York"}});
  for (const std::string amount : {"0.05", "123.40", "-1234567.50"})
    EXPECT_EQ(await(db.exactly_one<Decimal>("select ?::numeric::money", Decimal{amount})).text, amount);
  const Timestamp first = std::chrono::sys_days(1y / 1 / 1);
  EXPECT_EQ(await(db.exactly_one<Timestamp>("select ?::timestamptz", first)), first);
  EXPECT_EQ(await(db.exactly_one<std::chrono::sys_days>("select date '0005-02-29 BC'")),
            std::chrono::sys_days(-4y / 2 / 29));
  EXPECT_EQ(await(db.exactly_one<std::chrono::sys_days>("select date 'infinity'")), std::chrono::sys_days::max());
  const Error endless = expect_error(Code::kInternal, db.query<std::chrono::year_month_day>("select date 'infinity'"));
  EXPECT_TRUE(endless.message().contains("sys_days")) << endless.message();
  for (const char* text : {"1.234,50 €", "$1.234", "$1.234,50", "$12,34.50"})
    EXPECT_FALSE(Codec<Decimal>::decode(text)) << text;
}

TEST_F(Postgres, errors_name_the_constraint_but_no_value) {
  Database& db = open();
  const Error check = expect_error(Code::kFailedPrecondition, db.execute("insert into t values (?, -1)", "secret"));
  EXPECT_EQ(check.detail("sqlstate"), "23514");
  EXPECT_EQ(check.detail("constraint"), "positive");
  EXPECT_EQ(check.detail("table"), "t");
  const Error syntax = expect_error(Code::kInvalidArgument, db.execute("insert into t values ('a', ?)", "secret"));
  EXPECT_FALSE((check.to_string() + syntax.to_string()).contains("secret"));
  expect_error(Code::kInvalidArgument, db.execute("insert into t values (?, 1)", std::string("a\0b", 3)));
  expect_error(Code::kInvalidArgument, db.execute("insert into t values (?, 1)", "\xff"));
  expect_error(Code::kInternal, db.transaction({.read_only = true}, increment));
  expect_error(Code::kInternal, Database::create({.url = url_})->query("select 1"));
  expect_error(Code::kInvalidArgument, Database::open({.url = "x" + url_}));
  for (const char* start : {"host=/missing password=", "postgres:/user:"}) {
    expect_error(Code::kInvalidArgument, Database::open({.url = start + PostgresServer::password()}));
  }

  psql(
      "create table child (k text references t initially deferred); "
      "create function orphan() returns void as $$ insert into child values ('x') $$ language sql");
  expect_error(Code::kFailedPrecondition, db.execute("insert into child values ('x')"));
  expect_error(Code::kFailedPrecondition, db.query("select orphan()"));
  await(db.execute("vacuum t"));
}

TEST_F(Postgres, a_swallowed_error_or_timeout_fails_the_commit) {
  Database& db = open();
  const auto swallow = [&](const char* sql, std::chrono::milliseconds timeout) {
    return db.transaction([=](Transaction& tx) -> Task<> {
      co_await increment(tx);
      (void)co_await with_timeout(timeout, tx.execute(sql)).result();
    });
  };
  expect_error(Code::kAlreadyExists, swallow("insert into t values ('n', 1)", 1h));
  expect_error(Code::kAborted, swallow("select pg_sleep(1000)", 20ms));
  wait_for_sessions(0, "state <> 'idle'");
  EXPECT_EQ(counter(db), 0);
}

TEST_F(Postgres, an_error_swallowed_in_a_nested_savepoint_undoes_both_levels) {
  Database& db = open();
  await(db.transaction([](Transaction& tx) -> Task<> {
    Task<> outer = tx.savepoint([&]() -> Task<> {
      co_await increment(tx);
      co_await tx.savepoint([&]() -> Task<> { (void)co_await tx.execute("update t set v = -1").result(); });
    });
    expect_error(Code::kFailedPrecondition, co_await outer.result());
    co_await increment(tx);
  }));
  EXPECT_EQ(counter(db), 1);
}

TEST_F(Postgres, a_savepoint_that_swallowed_an_error_drops_its_commit_calls) {
  await(open().transaction([](Transaction& tx) -> Task<> {
    Task<> undone = tx.savepoint([&]() -> Task<> {
      tx.on_commit([] { ADD_FAILURE() << "called for work that was undone"; });
      (void)co_await tx.execute("insert into t values ('n', -1)").result();
    });
    expect_error(Code::kFailedPrecondition, co_await undone.result());
  }));
}

TEST_F(Postgres, a_savepoint_undoes_an_overflow_without_a_second_attempt) {
  Database& db = open({.postgres = {.max_connections = 1}});
  await(db.query("select ?::int", 1));
  await(db.transaction({.attempts = 1}, [](Transaction& tx) -> Task<> {
    Task<> overflow = tx.savepoint([&] { return discard(tx.query("select ?::int", INT64_MAX)); });
    expect_error(Code::kInvalidArgument, co_await overflow.result());
    co_await increment(tx);
  }));
  EXPECT_EQ(counter(db), 1);
}

TEST_F(Postgres, a_conflict_reruns_the_body_even_if_it_replaces_the_error) {
  Database& db = open();
  int runs = 0;
  const auto collide = [&](int attempts) {
    runs = 0;
    return db.transaction({.attempts = attempts}, [&](Transaction& tx) -> Task<> {
      co_await tx.query("select * from t");
      if (++runs < 3) co_await db.transaction(increment);
      const Result<> done = co_await tx.savepoint([&] { return increment(tx); }).result();
      if (!done && runs == 1) co_await Error::not_found("replaced");
      if (!done) co_await done.error();
    });
  };
  await(collide(3));
  EXPECT_EQ(counter(db), 3);
  EXPECT_EQ(db.stats().retries, 2U);
  EXPECT_EQ(expect_error(Code::kAborted, collide(2)).detail("sqlstate"), "40001");
}

TEST_F(Postgres, a_deadlock_is_retried) {
  Database& db = open({.url = url_ + "?options=-cdeadlock_timeout%3D10"});
  std::array<Event, 2> locked;
  std::size_t next = 0;
  run_all(2, [&] {
    return db.transaction({.isolation = Isolation::kReadCommitted}, [&, own = next++](Transaction& tx) -> Task<> {
      co_await tx.lock(std::to_string(own));
      locked[own].set();
      co_await locked[1 - own].wait();
      co_await tx.lock(std::to_string(1 - own));
      co_await increment(tx);
    });
  });
  EXPECT_EQ(counter(db), 2);
  EXPECT_GE(db.stats().retries, 1U);
}

TEST_F(Postgres, prepared_statements_are_reused_bounded_and_follow_the_schema) {
  Database& db = open({.postgres = {.max_connections = 1}});
  await(db.transaction(increment));
  for (int i = 0; i < 3; ++i) await(db.query("select * from t"));
  EXPECT_EQ(
      await(db.one<int>("select generic_plans from pg_prepared_statements where statement = ?", "select * from t")), 3);
  psql("alter table t add extra int");
  EXPECT_EQ(await(db.query("select * from t")).at(0).columns().size(), 3U);
  await(db.transaction([](Transaction& tx) -> Task<> {
    co_await tx.query("select * from t");
    co_await tx.script("alter table t drop extra");
    co_await tx.query("select * from t");
    for (int i = 0; i < 600; ++i) co_await tx.query(fmt::format("select {}", i));
  }));
  EXPECT_LT(await(db.one<int>("select count(*) from pg_prepared_statements")), 512);
}

TEST_F(Postgres, arguments_follow_a_column_whose_type_another_session_changes) {
  struct Change {
    std::string from;
    Value before;
    std::string to;
    Value after;
    std::string stored;
  };
  Database& db = open({.postgres = {.max_connections = 1, .time_zone = "UTC"}});
  const std::vector<Change> changes{
      {"int", "7", "text", "01234", "01234"},
      {"date", "2026-01-01", "timestamptz", "2026-01-02 12:30:00Z", "2026-01-02 12:30:00+00"},
      {"real", 1.5, "float8", 1234567.891, "1234567.891"},
      {"float8", 1.5, "numeric", 0.1 + 0.2, "0.30000000000000004"},
      {"int", 1, "numeric", 2.5, "2.5"},
      {"int", 1, "bigint", 3'000'000'000, "3000000000"},
      {"text", "1", "int", "2", "2"},
      {"uuid", Uuid().to_string(), "text", "ABCDEF00-0000-0000-0000-000000000000",
       "ABCDEF00-0000-0000-0000-000000000000"},
      {"state", "new", "text", "paid", "paid"},
      {"state", "new", "text", Value(), "none"}};
  std::string create;
  std::string alter;
  std::vector<Statement> before;
  std::vector<Statement> after;
  for (const Change& change : changes) {
    create += fmt::format("create table x{} (c {});", before.size(), change.from);
    alter += fmt::format("truncate x{0}; alter table x{0} alter c type {1} using null;", before.size(), change.to);
    before.push_back({fmt::format("insert into x{} values (?)", before.size()), {change.before}});
    after.push_back({before.back().sql, {change.after}});
  }
  // An error would have the session prepare all its statements again, so the change that causes one comes last.
  std::swap(after[6], after.back());
  psql("create type state as enum ('new');" + create);
  await(db.batch(before));
  const char* find = "select count(*) from t full join x1 on true where c = ?";
  await(db.query(find, "2026-01-01"));
  psql(alter + "drop type state");
  await(db.batch({after[1], after[1]}));
  EXPECT_EQ(await(db.one<int>(find, changes[1].after)), 2);
  for (const Statement& statement : after) await(db.execute(statement.sql, statement.arguments));
  for (std::size_t i = 0; i < changes.size(); ++i) {
    EXPECT_EQ(await(db.one<std::string>(fmt::format("select distinct coalesce(c::text, 'none') from x{}", i))),
              changes[i].stored);
  }
  EXPECT_EQ(db.stats().retries, 1U);
}

TEST_F(Postgres, a_timestamp_column_in_a_local_session_is_reported_once) {
  struct Warnings final : telemetry::LogSink {
    explicit Warnings(std::atomic<int>& total) : count(total) {}
    void write(std::string_view line) override { count += line.contains("Asia/Kolkata") ? 1 : 0; }
    std::atomic<int>& count;
  };
  Database& db =
      open({.url = url_ + "?options=-ctimezone%3DAsia/Kolkata", .postgres = {.max_connections = 1, .time_zone = ""}});
  std::atomic<int> warnings = 0;
  telemetry::TelemetryOptions logged;
  logged.log.sink = std::make_unique<Warnings>(warnings);
  telemetry::Telemetry recorder(std::move(logged));
  run_all(1, [&]() -> Task<> {
    const telemetry::AttachTelemetry attached(recorder);
    co_await db.query("select now()");
    EXPECT_EQ(warnings, 0);
    co_await db.query("select localtimestamp");
    co_await db.query("select now()::timestamp");
  });
  EXPECT_EQ(warnings, 1);
}

TEST_F(Postgres, an_argument_that_its_parameter_type_changes_is_reported_once) {
  Database& db = open({.postgres = {.max_connections = 1}});
  CapturedLog log;
  run_all(1, [&]() -> Task<> {
    const telemetry::AttachTelemetry attached(log.telemetry());
    const Timestamp midnight = std::chrono::sys_days(std::chrono::days(20'000));
    co_await db.query("select current_date < ?", midnight);
    co_await db.query("select ?::bytea, ?::bytea, ?::text", "plain", Blob{"a\\b"}, Blob{"text"});
    co_await db.query("select current_date >= ?, make_interval(secs => ?)", values(midnight + 1h, 24h));
    EXPECT_EQ(log.take(), "");
    for (const Statement& changed :
         {Statement{"select ?::date", values(midnight + 1h)}, Statement{"select ?::interval", values(1)},
          Statement{"select ?::bigint", values(Blob{"12345678"})}}) {
      co_await db.query(changed.sql, changed.arguments);
      EXPECT_TRUE(log.take().contains("changes an argument")) << changed.sql;
      co_await db.query(changed.sql, changed.arguments);
      EXPECT_EQ(log.take(), "");
    }
  });
}

TEST_F(Postgres, text_that_cannot_be_stored_is_the_clients_fault) {
  Database& db = open();
  psql("create table x (k text unique, short varchar(2), j jsonb, n smallint)");
  // Random, because the server compresses a key. It has two limits.
  for (const std::size_t size : {4'000U, 20'000U}) {
    std::string key;
    while (key.size() < size) key += Uuid::random().to_string();
    EXPECT_EQ(mark_of(expect_error(Code::kInvalidArgument, db.execute("insert into x (k) values (?)", key))),
              "private");
  }
  EXPECT_EQ(mark_of(expect_error(Code::kInvalidArgument, db.execute("insert into x (short) values (?)", "abc"))),
            "private");
  const std::string nul = "\"\\u0000\"";
  EXPECT_EQ(mark_of(expect_error(Code::kInvalidArgument, db.execute("insert into x (j) values (?)", nul))), "private");
  EXPECT_EQ(mark_of(expect_error(Code::kInvalidArgument, db.execute("insert into x (n) values (?)", 40'000))), "fault");
}

TEST_F(Postgres, a_real_column_refuses_a_double_that_it_would_round) {
  Database& db = open({.postgres = {.max_connections = 1}});
  psql("create table x (r real, d double precision)");
  const char* insert = "insert into x values (?, ?)";
  for (const double fine : {16'777'217.0, 0.123456789012}) {
    await(db.execute(insert, 0.1, fine));
    await(db.execute(insert, static_cast<float>(fine), fine));
    await(db.execute("insert into x (r) values (cast(? as real))", fine));
    expect_error(Code::kInvalidArgument, db.execute(insert, fine, fine));
    expect_error(Code::kInvalidArgument, db.execute("update x set r = ?", fine));
    expect_error(Code::kInvalidArgument,
                 db.transaction([fine](Transaction& tx) { return tx.copy_rows("x", {"r"}, {values(fine)}); }));
  }
  EXPECT_EQ(psql("select count(*) from x"), "6");
  expect_error(Code::kInvalidArgument, db.execute(insert, 0.123456789012, 0.0));
  psql("alter table x alter r type double precision");
  await(db.execute(insert, 0.123456789012, 0.0));
}

TEST_F(Postgres, an_exhausted_sequence_is_the_servers_fault) {
  Database& db = open();
  psql("create sequence ids maxvalue 2 start 2; select nextval('ids')");
  EXPECT_EQ(mark_of(expect_error(Code::kResourceExhausted, db.execute("select nextval('ids')"))), "fault");
}

TEST_F(Postgres, a_migration_that_leaves_its_schema_affects_neither_the_record_nor_the_next) {
  open();
  Database& db = open({.schema = "own", .postgres = {.max_connections = 1}});
  await(db.migrate({{2, "elsewhere", "set search_path = public"}}));
  await(db.migrate(
      {{3, "dump", "select pg_catalog.set_config('search_path', '', false)"}, {4, "next", "create table later ()"}}));
  EXPECT_EQ(psql("select count(*) from public.skerry_migrations"), "1");
  EXPECT_EQ(psql("select count(*) from own.skerry_migrations left join own.later on true"), "4");
  EXPECT_EQ(await(db.one<std::string>("select current_schema()")), "own");
}

TEST_F(Postgres, a_new_schema_at_the_start_of_the_search_path_repeats_no_migration_and_no_fill) {
  await(open().fill_once("seed", increment));
  psql("update t set v = 7; create schema authorization current_user");
  Database& restarted = open();
  EXPECT_FALSE(await(restarted.fill_once("seed", increment)));
  EXPECT_EQ(counter(restarted), 7);

  // A service with a search path or a user of its own has its own tables.
  const std::string user = "user_" + url_.substr(url_.rfind('/') + 1);
  psql(fmt::format("create schema own; create user {0} password 'x'; create schema authorization {0}", user));
  EXPECT_EQ(counter(open({.url = url_ + "?options=-csearch_path%3Down,public"})), 0);
  EXPECT_EQ(counter(open({.url = url_ + "?password=x&user=" + user})), 0);
}

TEST_F(Postgres, a_search_path_that_has_lost_the_record_of_migrations_is_a_hazard) {
  const std::vector<Migration> steps{{1, "kept", "create table kept ()"}};
  const auto connect = [this](std::string schema) -> Database& {
    DatabaseOptions options{.url = url_, .schema = std::move(schema)};
    options.strict = true;
    return *databases_.emplace_back(await(Database::open(std::move(options))));
  };
  await(connect("").migrate(steps));
  psql(R"(alter schema public rename to "Old"; create schema public)");
  const Error refusal = expect_error(Code::kFailedPrecondition, connect("").migrate(steps));
  EXPECT_TRUE(refusal.message().contains("\"Old\"")) << refusal.message();
  EXPECT_EQ(psql("select count(*) from pg_tables where schemaname = 'public'"), "0");

  // A named schema is meant, and other migrations are another service's.
  await(connect("copy").migrate(steps));
  await(connect("").migrate({{1, "other", "create table other ()"}}));
}

TEST_F(Postgres, errors_say_what_a_client_may_learn) {
  Database& db = open({.postgres = {.max_connections = 1}});
  EXPECT_EQ(mark_of(expect_error(Code::kFailedPrecondition, db.execute("insert into t values ('a', -1)"))), "fault");
  EXPECT_EQ(mark_of(expect_error(Code::kInvalidArgument, db.query("select ?::uuid", "x"))), "fault");
  EXPECT_EQ(mark_of(expect_error(Code::kInternal, db.query("select * from missing"))), "fault");
  const auto raise = [&](const char* what) { return db.execute(fmt::format("do $$ begin raise {}; end $$", what)); };
  EXPECT_EQ(mark_of(expect_error(Code::kResourceExhausted, raise("disk_full"))), "fault");
  EXPECT_EQ(mark_of(expect_error(Code::kFailedPrecondition, raise("'we are closed'"))), "fault");
  EXPECT_EQ(mark_of(expect_error(Code::kNotFound, Database::open({.url = url_ + "_missing"}))), "fault");
  EXPECT_EQ(mark_of(expect_error(Code::kUnauthenticated, Database::open({.url = url_ + "?password=x"}))), "fault");
  const Error own = expect_error(Code::kNotFound, db.transaction([](Transaction& tx) {
    return tx.copy_in("copy t from stdin", []() -> Task<std::string> { co_return Error::not_found("no upload"); });
  }));
  EXPECT_EQ(mark_of(own), "public");
}

TEST_P(CommonSql, a_tenant_does_not_reach_the_next_caller) {
  if (GetParam() == "sqlite") return;  // it has no such settings
  DatabaseOptions chosen = options();
  chosen.postgres.max_connections = 1;
  Database& db = open(chosen);
  const char* set = "select set_config('app.tenant', 'ada', false)";
  const char* show = "select coalesce(current_setting('app.tenant', true), '')";
  EXPECT_EQ(await(db.one<std::string>(set)), "ada");
  EXPECT_EQ(await(db.one<std::string>(show)), "");
  await(db.batch({{set}, {"create temp table seen as select 1"}}));
  EXPECT_EQ(await(db.one<std::string>(show)), "");
  EXPECT_EQ(await(db.one<bool>("select to_regclass('seen') is null")), true);
}

TEST_F(Postgres, a_setting_does_not_reach_the_next_caller) {
  Database& db = open({.schema = "own", .postgres = {.max_connections = 1}});
  const auto process = await(db.one<int>("select pg_backend_pid()"));
  await(db.batch({{"set local lock_timeout = 0"}, {"update t set v = 1"}}));
  EXPECT_EQ(await(db.one<int>("select pg_backend_pid()")), process);
  await(db.migrate({{2, "setting", "delete from t; set lock_timeout = '1h'"}}));
  EXPECT_EQ(await(db.one<std::string>("show lock_timeout")), "0");
  await(db.execute("reset all"));
  EXPECT_EQ(await(db.one<std::string>("select current_schema()")), "own");
}

TEST_F(Postgres, a_pipeline_may_exceed_the_socket_buffers_in_both_directions) {
  Database& db = open();
  const std::string large(500'000, 'x');
  const auto results = await(db.batch(std::vector<Statement>(40, {"select ?", values(large)})));
  EXPECT_TRUE(results.at(39).rows.at(0).as<std::string>() == large);
  std::vector<std::vector<Value>> lists;
  for (int i = 0; i < 2'500; ++i) lists.push_back(values(i, i));
  EXPECT_EQ(
      await(db.transaction([&](Transaction& tx) { return tx.execute_each("insert into t values (?, ?)", lists); })),
      2'500);
}

TEST_F(Postgres, a_failed_copy_changes_nothing) {
  Database& db = open({.postgres = {.max_connections = 1}});
  const auto copy = [&](const char* sql, std::vector<std::string> chunks) {
    return db.transaction([sql, chunks = std::move(chunks)](Transaction& tx) -> Task<> {
      std::size_t next = 0;
      co_await tx.copy_in(sql, [&]() -> Task<std::string> {
        if (next == chunks.size()) co_return Error::data_loss("unreadable");
        co_return chunks[next++];
      });
    });
  };
  expect_error(Code::kDataLoss, copy("copy t from stdin", {"a\t1\n"}));
  expect_error(Code::kInvalidArgument, copy("copy t from stdin", {"a\t1\nb\tx\n", std::string(8'000'000, '\n'), ""}));
  expect_error(Code::kInternal, copy("copy t to stdout", {}));
  expect_error(Code::kInternal, db.execute("copy t from stdin"));
  expect_error(Code::kDataLoss, db.transaction([](Transaction& tx) {
    return tx.copy_out("copy (select generate_series(1, 2000000000)) to stdout",
                       [](std::string) -> Task<> { co_await Error::data_loss("unwritable"); });
  }));
  await(copy("copy t from stdin", {"c\t", "3\n", ""}));
  EXPECT_EQ(psql("select * from t"), "c|3");
  wait_for_sessions(0, "state <> 'idle'");
}

TEST_F(Postgres, a_listener_gets_committed_notifications_and_reports_a_gap) {
  Database& db = open({.postgres = {.health_check_interval = 2ms}});
  const auto listener = await(db.listen({"Jobs", "other"}));
  for (int i = 0; i < 10; ++i) expect_error(Code::kDeadlineExceeded, with_timeout(3ms, listener->next()));
  expect_error(Code::kNotFound, db.transaction([](Transaction& tx) -> Task<> {
    co_await tx.notify("Jobs", "rolled back");
    co_await Error::not_found("nothing");
  }));
  psql(R"(notify "Jobs", 'one'; notify other)");
  EXPECT_EQ(await(listener->next()).payload, "one");
  EXPECT_EQ(await(listener->next()).channel, "other");
  psql("select pg_terminate_backend(pid, 100000) " + our_sessions());
  EXPECT_TRUE(await(listener->next()).reconnected);
  await(db.notify("Jobs", "two"));
  EXPECT_EQ(await(listener->next()).payload, "two");
  expect_error(Code::kInvalidArgument, db.listen({std::string(64, 'x')}));
}

TEST_F(Postgres, a_listener_is_a_hazard_only_in_a_poolers_transaction_mode) {
  const PgBouncer by_session("session");
  Database& db = open({.url = url_through(by_session.port), .strict = true});
  const auto listener = await(db.listen({"news"}));
  await(db.notify("news"));
  EXPECT_EQ(await(listener->next()).channel, "news");
  const PgBouncer by_transaction("transaction");
  expect_error(Code::kFailedPrecondition,
               open({.url = url_through(by_transaction.port), .strict = true}).listen({"news"}));
}

TEST_F(Postgres, health_checks_keep_a_connection_through_a_pooler) {
  const PgBouncer pooler("transaction");
  const conformance::FaultProxy proxy(pooler.port);
  Database& db = open({.url = url_through(proxy.port()), .postgres = {.health_check_interval = 0ms}});
  for (int i = 0; i < 3; ++i) await(db.transaction(increment));
  EXPECT_EQ(proxy.accepted_connections(), 1U);
}

TEST_F(Postgres, one_connection_serves_all_workers_and_later_runtimes) {
  const auto db = Database::create({.url = url_, .postgres = {.max_connections = 1}});
  std::optional<int> first;
  for (int i = 0; i < 2; ++i) {
    const Result<> done = Runtime({.workers = 3}).run([&]() -> Task<> {
      co_await db->connect();
      if (!first) first = co_await db->one<int>("select pg_backend_pid()");
      const auto from_all_workers = [](Executor& executor) {
        return parallel_map(std::vector<int>(60), 6,
                            [&executor](int) { return executor.one<int>("select pg_backend_pid()"); });
      };
      const auto outside = co_await from_all_workers(*db);
      const auto inside = co_await db->transaction(from_all_workers);
      EXPECT_EQ(std::ranges::count(outside, first) + std::ranges::count(inside, first), 120);
    });
    EXPECT_TRUE(done) << done.error().to_string();
  }
}

TEST_F(Postgres, idle_old_and_closed_pools_leave_no_connections_or_tasks) {
  open({.postgres = {.idle_timeout = 1ms}});
  open({.postgres = {.max_lifetime = 200ms}});
  open();
  wait_for_sessions(1);
  databases_.clear();
  wait_for_sessions(0);
  wait_until([&] { return runtime_.live_fibers() == 1; });
}

TEST_F(Postgres, a_pool_grows_for_waiting_calls_and_shrinks_afterwards) {
  Database& db = open({.postgres = {.max_connections = 6}});
  // Each call keeps its connection until all have one.
  WaitGroup arrivals;
  arrivals.add(6);
  run_all(6, [&] {
    return db.transaction([&](Transaction& tx) -> Task<> {
      co_await tx.execute("select 1");
      arrivals.done();
      co_await arrivals.wait();
    });
  });
  EXPECT_EQ(db.stats().connections, 6U);
  wait_for_sessions(2);
}

TEST_F(Postgres, a_pool_grows_for_a_lasting_queue_of_short_waits) {
  Database& db = open({.postgres = {.max_connections = 4}});
  // On one worker, because each further worker would open connections of its own.
  const auto run_together = [&](std::size_t count, const std::function<Task<>()>& make_task) {
    std::vector<std::future<Result<>>> running;
    running.reserve(count);
    for (std::size_t i = 0; i < count; ++i) running.push_back(start(make_task()));
    for (auto& future : running) EXPECT_TRUE(future.get());
  };
  // Opening a connection could be the long wait.
  run_together(
      2, [&] { return db.transaction([](Transaction& tx) -> Task<> { co_await tx.one("select pg_sleep(0.1)"); }); });
  run_together(8, [&]() -> Task<> {
    for (int i = 0; i < 500 && db.stats().connections < 4; ++i)
      co_await db.transaction([](Transaction& tx) -> Task<> { co_await tx.one("select pg_sleep(0.001)"); });
  });
  EXPECT_EQ(db.stats().connections, 4U);
}

TEST_F(Postgres, the_server_probes_its_client_unless_told_otherwise) {
  const char* query = "select current_setting('tcp_keepalives_idle') || ' ' || current_setting('tcp_keepalives_count')";
  EXPECT_EQ(await(open().one<std::string>(query)), "15 3");
  const std::string own = url_ + (url_.contains('?') ? "&" : "?") + "options=-c%20tcp_keepalives_idle%3D99";
  EXPECT_EQ(await(open({.url = own}).one<std::string>(query)), "99 3");
  EXPECT_EQ(await(open().one<int>("select setting::int from pg_settings where name = 'tcp_user_timeout'")), 30'000);
}

}  // namespace
}  // namespace skerry::sql
