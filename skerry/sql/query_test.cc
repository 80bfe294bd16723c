// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/query.h"

#include <boost/describe/class.hpp>

#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/sql/testing/engine_test.h"
#include "skerry/sql/testing/marks.h"

namespace skerry::sql {
namespace {

using namespace std::chrono_literals;

struct Pet {
  int id = 0;
  std::optional<std::string> name;
};
BOOST_DESCRIBE_STRUCT(Pet, (), (id, name))

constexpr std::string_view kEndless = "with recursive c(i) as (select 1 union all select i + 1 from c) ";

std::string endless(std::string_view rest) { return fmt::format("{}{}", kEndless, rest); }

class QueryTest : public EngineTest {
 protected:
  void with_pets(const std::function<Task<>(Database&)>& body) {
    with_database([&](Database& db) -> Task<> {
      co_await db.execute("drop table if exists pets");
      co_await db.execute("create table pets (id bigint primary key, name text)");
      co_await db.execute("insert into pets values (1, 'cat'), (2, 'dog'), (3, null)");
      co_await body(db);
    });
  }
  void on_each_executor(const std::function<Task<>(Executor&)>& body) {
    with_pets(body);
    with_pets([&](Database& db) { return db.transaction(body); });
  }
};
using QueryOnPostgres = QueryTest;
using QueryOnSqlite = QueryTest;

TEST_F(QueryTest, names_come_from_members_and_single_values) {
  on_each_executor([](Executor& db) -> Task<> {
    const Pet pet{4, ":id"};
    co_await db.execute("insert into pets (name, id) values (:name,:id)", named(pet));
    co_await db.execute("insert into pets values (:id, ':x' || :name) -- :y", named(pet), named("id", 5));
    co_await expect_equal(db.exactly_one<std::string>("select name from pets where id=:id + 1", named(pet)), ":x:id");
    const NamedArguments ids = named("ids", std::vector{1, 2, 4});
    const char* mixed =
        "select id from pets where id in (:ids) and id > ? and (name = :n or :n is null) order by id limit ?";
    co_await expect_equal(db.query<int>(mixed, 1, ids, 9, named("n", nullptr)), std::vector{2, 4});
    co_await expect_equal(db.query<int>(mixed, 1, 9, named("n", "dog"), ids), std::vector{2});
  });
}

TEST_F(QueryTest, a_string_in_a_column_of_bytes_keeps_its_backslashes) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute(db.engine() == Engine::kPostgres ? "create table files (content bytea)"
                                                         : "create table files (content blob)");
    for (const std::string bytes : {"plain", R"(a\\b)", R"(\x414243)", R"(\101)", R"(C:\dir\)"}) {
      co_await db.execute("insert into files values (?)", bytes);
      co_await db.transaction([&](Transaction& tx) -> Task<> {
        const std::vector<std::vector<Value>> rows{values(bytes)};
        const std::vector<std::string> columns{"content"};
        co_await tx.execute_each("insert into files values (?)", rows);
        co_await tx.copy_rows("files", columns, rows);
      });
      const std::vector<int> lengths = co_await db.query<int>("select length(content) from files");
      EXPECT_EQ(lengths, std::vector(3, static_cast<int>(bytes.size()))) << bytes;
      co_await db.execute("delete from files");
    }
  });
}

TEST_F(QueryTest, strings_in_an_array_of_bytes_keep_their_backslashes) {
  with_database([](Database& db) -> Task<> {
    if (db.engine() != Engine::kPostgres) co_return;
    const std::vector<std::string> strings{"plain", R"(a\\b)", R"(\x414243)", R"(\101)", R"(C:\"dir"\)"};
    std::vector<Blob> blobs;
    blobs.reserve(strings.size());
    for (const std::string& bytes : strings) blobs.push_back({bytes});
    co_await db.execute("create table parts (id int, bytes bytea[], texts text[])");
    co_await db.execute("insert into parts values (1, ?, ?)", strings, strings);
    co_await db.execute("insert into parts values (2, ?, ?)", blobs, strings);
    co_await expect_equal(db.exactly_one<int>("select count(distinct bytes) from parts"), 1);
    co_await expect_equal(
        db.exactly_one<int>("select count(*) from parts where id > ? and bytes[3] in (?)", 0, strings), 2);
    co_await expect_equal(db.exactly_one<std::string>("select texts[3] from parts where id = 1"), strings[2]);
  });
}

TEST_F(QueryTest, a_column_with_the_current_time_as_its_default_is_added_to_a_table_with_rows) {
  with_pets([](Database& db) -> Task<> {
    const std::string type = db.engine() == Engine::kMysql ? "datetime" : "timestamptz";
    const std::string add = "alter table pets add column born " + type + " not null default current_timestamp";
    co_await db.migrate({{1, "born", add}});
    co_await db.execute("alter table pets add seen " + type + " default (current_timestamp)");
    co_await db.execute("insert into pets (id) values (4)");
    for (const std::string column : {"born", "seen"}) {
      const auto times = co_await db.query<Timestamp>("select " + column + " from pets order by id");
      EXPECT_TRUE(times.at(0) == times.at(2) && times.at(0) > Timestamp()) << column;
      // MySQL counts whole seconds.
      EXPECT_TRUE(times.at(3) > times.at(0) || db.engine() == Engine::kMysql) << column;
    }
  });
}

TEST_F(QueryTest, a_date_column_on_postgresql_refuses_a_time_of_day) {
  with_database([](Database& db) -> Task<> {
    if (db.engine() != Engine::kPostgres) co_return;
    const Timestamp midnight = std::chrono::sys_days(std::chrono::days(20'000));
    co_await db.execute("create table days (day date)");
    co_await db.execute("insert into days values (?)", midnight);
    for (const char* sql : {"insert into days values (?)", "update days set day = ?"})
      co_await expect_error_with("pass a Date", db.execute(sql, midnight + 1h));
    const std::vector<std::string> columns{"day"};
    const std::vector<std::vector<Value>> rows{values(midnight), values(midnight + 1h)};
    co_await expect_error_with("pass a Date",
                               db.transaction([&](Transaction& tx) { return tx.copy_rows("days", columns, rows); }));
    co_await db.execute("update days set day = ?::date", midnight + 1h);
    co_await expect_equal(db.exactly_one<Timestamp>("select day from days"), midnight);
  });
}

TEST_F(QueryTest, a_wrong_name_runs_nothing) {
  on_each_executor([](Executor& db) -> Task<> {
    const char* sql = "delete from pets where id = :id";
    co_await expect_error_with("no argument for the parameter :id", db.execute(sql, named("ID", 1)));
    co_await expect_error_with("no parameter :owner", db.execute(sql, named("id", 1), named("owner", 1)));
    co_await expect_error_with("two different", db.execute(sql, named(Pet{1, ""}), named(Pet{2, ""})));
    co_await expect_error_with("1 arguments without a name for 0", db.execute(sql, 2, named("id", 1)));
    co_await expect_error_with("cannot be mixed", db.execute("delete from pets where id in ($1, :id)", named("id", 1)));
    co_await expect_equal(db.exactly_one<int>("select count(*) from pets"), 3);
  });
}

TEST_F(QueryOnPostgres, casts_slices_and_json_operators_are_no_parameters) {
  with_pets([](Database& db) -> Task<> {
    co_await expect_equal(
        db.exactly_one<std::string>(
            "select (array[7, 8, 9])[2:id]::text || $$:a$$ from pets where id = :n::int and '[\"k\"]'::jsonb ?? 'k'",
            named("n", 3)),
        "{8,9}:a");
  });
}

TEST_F(QueryOnPostgres, a_continued_string_keeps_its_escapes) {
  with_database(
      [](Database& db) { return expect_equal(db.one<std::string>("select E'a' -- it's\n '\\'?' || ?", "b"), "a'?b"); });
}

TEST_F(QueryTest, filters_are_added_at_run_time) {
  on_each_executor([](Executor& db) -> Task<> {
    Query query("select id from pets where id between ? and ? -- all", values(1, 9));
    query.append_if("and name = ?", std::optional<std::string>());
    co_await expect_equal(db.query<int>(Query(query).append("order by id")), std::vector{1, 2, 3});
    const std::vector<Value> listed = values(1, 2);
    query.append("and id in (?)", listed).append_if("and id not in (?)", std::optional(std::vector{1}));
    co_await expect_equal(db.one<int>(query), 2);
    co_await expect_equal(db.execute(Query("delete from pets").append("where id > :id", named("id", 1))), 2);
  });
}

TEST_F(QueryTest, a_day_that_was_stored_as_sys_days_reads_as_a_date) {
  with_database([](Database& db) -> Task<> {
    const std::chrono::year_month_day date = 2026y / 1 / 31;
    co_await db.execute("create table days (d date)");
    co_await db.execute("insert into days values (?)", std::chrono::sys_days(date));
    const auto read = co_await db.exactly_one<std::chrono::year_month_day>("select d from days");
    EXPECT_TRUE(read == date);
  });
}

TEST_F(QueryTest, two_statements_share_a_filter) {
  with_pets([](Database& db) -> Task<> {
    const Query filter("where id in (?) and id > :low -- shared", std::vector{1, 2, 3}, named("low", 1));
    co_await expect_equal(db.one<int>(Query("select count(*) from pets").append(filter)), 2);
    co_await expect_equal(
        db.one<int>(Query("select id + ? from pets", 10).append(filter).append("order by id limit ?", 1)), 12);
    co_await expect_error_with("20 ms", db.query(Query(kEndless).append(Query("select max(i) from c").timeout(20ms))));
  });
}

TEST_F(QueryTest, a_unique_violation_names_its_columns) {
  options_.max_rows = 1;
  with_pets([](Database& db) -> Task<> {
    using Names = std::vector<std::string>;
    const auto columns_of = [](Database& on, const char* sql) -> Task<Names> {
      const auto failed = co_await on.transaction([sql](Transaction& tx) { return tx.execute(sql); }).result();
      co_return failed ? Names{"success"} : duplicate_columns(failed.error());
    };
    co_await expect_equal(columns_of(db, "update pets set id = 1"), Names{"id"});
    co_await expect_equal(columns_of(db, "update missing set id = 1"), Names());
    co_await db.execute(R"(create table k (orgId int, email varchar(20), "a, ""b" int, lower int, text int))");
    const char* insert = "insert into k values (1, 'x)=(text', 2, 3, 4)";
    co_await db.execute(insert);
    const std::vector<std::pair<std::string, Names>> keys{
        {"(email)", {"email"}},
        {R"(("a, ""b", orgId desc))", {"a, \"b", "orgid"}},
        {"(lower(email)) where (text > 0)", {"email"}},
        {R"((trim(email), coalesce(email, 'text'), cast("a, ""b" as text)))", {"email", "a, \"b"}},
        {"((case when orgId > 0 then true end), text)", {"orgid", "text"}}};
    for (const auto& [key, names] : keys) {
      co_await db.execute("create unique index \"it's\" on k " + key);
      co_await expect_equal(columns_of(db, insert), names);
      co_await db.execute("drop index \"it's\"");
    }
  });
}

TEST_F(QueryTest, exactly_one_gives_a_public_not_found_and_undoes_a_wider_write) {
  with_pets([](Database& db) -> Task<> {
    const auto find = [](Executor& from) { return from.exactly_one<Pet>(Query("select * from pets where id = ?", 9)); };
    for (const bool inside : {false, true}) {
      Task<Pet> finding = inside ? db.transaction(find) : find(db);
      const Result<Pet> missing = co_await std::move(finding).result();
      EXPECT_EQ(missing.error(), Error::not_found("not found"));
      EXPECT_EQ(mark_of(missing.error()), "public");
    }
    co_await expect_error_with("INTERNAL", db.exactly_one<Pet>("select * from pets"));
    co_await expect_error_with("INTERNAL", db.exactly_one<Pet>("delete from pets returning *"));
    co_await expect_equal(db.exactly_one<int>("select count(*) from pets"), 3);
  });
}

TEST_F(QueryTest, exactly_one_commits_no_write_that_returns_no_row) {
  with_pets([](Database& db) -> Task<> {
    for (const char* sql :
         {"delete from pets -- returning", "with c as (select 1) delete from pets", "drop table pets"}) {
      co_await expect_error_with("add RETURNING", db.exactly_one(sql));
      co_await db.transaction(
          [sql](Transaction& tx) { return expect_error_with("add RETURNING", tx.exactly_one(sql)); });
    }
    const char* missing = db.engine() == Engine::kSqlite
                              ? "delete from pets where id = 9 returning id"
                              : "with d as (delete from pets returning id) select id from d where id = 9";
    const Result<int> none = co_await db.exactly_one<int>(missing).result();
    EXPECT_EQ(none.error(), Error::not_found("not found"));
    EXPECT_EQ(mark_of(none.error()), "public");
    co_await expect_equal(db.exactly_one<int>("delete from pets where id = 1 returning id"), 1);
    co_await expect_equal(db.exactly_one<int>("with c as (select * from pets) select count(*) from c"), 2);
  });
}

TEST_F(QueryTest, a_stream_passes_max_rows_and_its_consumer_can_use_the_database) {
  options_.max_rows = 100;
  options_.max_readers = 1;
  on_each_executor([](Executor& db) -> Task<> {
    for (const int count : {0, 1, 1024, 1500}) {
      int seen = 0;
      co_await db.stream<int>(
          Query(endless("select i from c where i not in (?) limit :n"), std::vector{0}, named("n", count)),
          [&](int i) -> Task<> {
            EXPECT_EQ(i, ++seen);
            if (i == 600) co_await db.execute("insert into pets values (?, 'new')", count);
            if (i == 601) co_await db.exactly_one("select * from pets where id = ?", count);
          });
      EXPECT_EQ(seen, count);
    }
  });
}

TEST_F(QueryTest, many_streams_leave_a_connection_for_their_consumers) {
  options_.postgres.max_connections = 3;
  with_pets([](Database& db) -> Task<> {
    const auto look_up = [&db](int id) {
      return expect_equal(db.one<int>("select id from pets where id = ?", id), id);
    };
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 8; ++i) scope.go([&] { return db.stream<int>("select id from pets", look_up); });
      co_return;
    });
  });
}

TEST_F(QueryTest, the_error_of_a_consumer_ends_an_endless_stream) {
  on_each_executor([](Executor& db) -> Task<> {
    const auto stop = [](int i) -> Task<> {
      if (i == 2000) co_await Error::permission_denied("enough");
    };
    const Result<> ended =
        co_await db.stream<int>(endless("select i from c where exists (select 1 from pets)"), stop).result();
    EXPECT_EQ(ended.error(), Error::permission_denied("enough"));
    EXPECT_EQ(mark_of(ended.error()), "public");
    co_await expect_error_with("takes one SELECT", db.stream<int>("delete from pets returning id", stop));
    co_await expect_error_with("expected an integer", db.stream<int>("select name from pets", stop));
    co_await db.execute("drop table pets");  // an open cursor would prevent it
  });
}

TEST_F(QueryTest, a_cancelled_stream_frees_its_connection) {
  options_.max_readers = options_.postgres.max_connections = 1;
  with_pets([](Database& db) -> Task<> {
    Event never;
    for (const bool inside : {false, true, false}) {
      Task<> cancelled = with_scope([&](Scope& scope) -> Task<> {
        const auto read = [&](Executor& from) {
          return from.stream<int>(endless("select i from c"), [&](int) -> Task<> {
            scope.cancel();
            co_await never.wait();
          });
        };
        if (inside) {
          co_await db.transaction(read);
        } else {
          co_await read(db);
        }
      });
      co_await expect_error_with("CANCELLED", std::move(cancelled));
    }
    co_await expect_equal(db.execute("delete from pets"), 3);
  });
}

TEST_F(QueryOnPostgres, a_transaction_that_has_streamed_is_not_retried) {
  with_pets([](Database& db) -> Task<> {
    int rows = 0;
    co_await expect_error_with("ABORTED", db.transaction([&](Transaction& tx) {
      return tx.stream<int>("select id from pets", [&](int) {
        ++rows;
        return tx.script("do $$ begin raise serialization_failure; end $$");
      });
    }));
    EXPECT_EQ(rows, 1);
  });
}

TEST_F(QueryOnPostgres, a_shared_read_that_runs_again_counts_as_a_retry) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create sequence calls");
    co_await db.execute(R"(create function flaky() returns int as $$ begin
        if nextval('calls') = 1 then raise serialization_failure; end if; return 1;
      end $$ language plpgsql)");
    const std::uint64_t before = db.stats().retries;
    co_await expect_equal(db.exactly_one<int>("select flaky()"), 1);
    EXPECT_EQ(db.stats().retries, before + 1);
  });
}

TEST_F(QueryOnPostgres, a_procedure_that_needs_no_settings_commits_without_a_session_of_its_own) {
  options_.schema.clear();
  options_.postgres.isolation = Isolation::kReadCommitted;
  options_.postgres.session_state = false;
  with_database([](Database& db) -> Task<> { co_await db.execute("do $$ begin commit; end $$"); });
}

TEST_F(QueryOnPostgres, a_stream_fetches_large_rows_one_at_a_time) {
  with_database([](Database& db) {
    return db.transaction([](Transaction& tx) -> Task<> {
      co_await tx.execute("create sequence produced");
      co_await tx.stream<Pet>(
          "select nextval('produced') as id, repeat('x', 1100000) as name from generate_series(1, 4)",
          [&tx](const Pet& pet) { return expect_equal(tx.exactly_one<int>("select currval('produced')"), pet.id); });
    });
  });
}

TEST_F(QueryOnPostgres, a_slow_consumer_keeps_its_transaction_alive) {
  options_.postgres.idle_transaction_timeout = 8s;
  with_pets([](Database& db) {
    return db.stream<int>("select id from pets order by id", [&db](int id) -> Task<> {
      if (id == 2) co_await db.query("select pg_sleep(2)");
      if (id == 3)
        co_await db.exactly_one(
            "select from pg_stat_activity where state = 'idle in transaction' and query = 'select 1'");
    });
  });
}

TEST_F(QueryOnSqlite, the_number_of_streams_is_limited) {
  options_.max_readers = 1;
  options_.busy_limit = 1ms;
  with_pets([](Database& db) -> Task<> {
    co_await expect_error_with("raise DatabaseOptions::max_readers", db.stream<int>("select 1", [&db](int) {
      return db.stream<int>("select 1", [](int) -> Task<> { co_return; });
    }));
  });
}

TEST_F(QueryTest, a_timeout_stops_the_statement_and_undoes_its_transaction) {
  with_pets([](Database& db) -> Task<> {
    for (const char* rest : {"select max(i) from c", "insert into pets select max(i), 'x' from c"}) {
      const Query slow = Query(endless(rest)).timeout(20ms);
      co_await expect_error_with("DEADLINE_EXCEEDED", db.query(slow));
      co_await expect_error_with("DEADLINE_EXCEEDED", db.execute(slow));
      const Result<> swallowed = co_await db
                                     .transaction([&](Transaction& tx) -> Task<> {
                                       co_await tx.execute("delete from pets");
                                       co_await expect_error_with("DEADLINE_EXCEEDED", tx.execute(slow));
                                     })
                                     .result();
      EXPECT_FALSE(swallowed);
    }
    co_await expect_error_with("DEADLINE_EXCEEDED", db.stream<int>(Query(endless("select max(i) from c")).timeout(20ms),
                                                                   [](int) -> Task<> { co_return; }));
    co_await expect_equal(db.execute(Query("delete from pets").timeout(std::chrono::milliseconds::max())), 3);
    co_await expect_equal(db.exactly_one<int>("select count(*) from pets"), 0);
  });
}

TEST_F(QueryTest, a_timeout_of_zero_has_always_passed) {
  with_pets([](Database& db) -> Task<> {
    // SQLite has a shortcut for a read that it knows to be quick.
    const auto at_once = db.stats().at_once;
    while (db.engine() == Engine::kSqlite && db.stats().at_once == at_once) co_await db.query("select 1");
    for (const char* sql : {"select 1", "delete from pets", "drop table pets"}) {
      const Query late = Query(sql).timeout(0ms);
      co_await expect_error_with("DEADLINE_EXCEEDED", db.query(late));
      co_await expect_error_with("DEADLINE_EXCEEDED", db.execute(late));
      Task<> swallow = db.transaction([&](Transaction& tx) -> Task<> {
        co_await tx.execute("delete from pets");
        co_await expect_error_with("DEADLINE_EXCEEDED", tx.query(late));
      });
      const Result<> swallowed = co_await swallow.result();
      EXPECT_FALSE(swallowed);
    }
    co_await expect_error_with("DEADLINE_EXCEEDED", db.execute(Query("vacuum").timeout(-1ms)));
    co_await expect_error_with("DEADLINE_EXCEEDED",
                               db.stream<int>(Query("select 1").timeout(0ms), [](int) -> Task<> { co_return; }));
    co_await expect_equal(db.exactly_one<int>("select count(*) from pets"), 3);
  });
}

TEST_F(QueryOnSqlite, a_timeout_spares_the_transactions_that_share_the_commit) {
  with_pets([](Database& db) -> Task<> {
    const Query late = Query(endless("insert into pets select i + 100, 'x' from c limit 5000")).timeout(0ms);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int id = 10; id < 20; ++id) {
        scope.go([&db, id] {
          return db.transaction(
              [id](Transaction& tx) -> Task<> { co_await tx.execute("insert into pets values (?, 'y')", id); });
        });
        scope.go([&] {
          return expect_error_with("DEADLINE_EXCEEDED",
                                   db.transaction([&](Transaction& tx) { return tx.execute(late); }));
        });
      }
      co_return;
    });
    co_await expect_equal(db.exactly_one<int>("select count(*) from pets"), 13);
  });
}

TEST_F(QueryOnPostgres, a_timeout_can_be_longer_than_the_default) {
  options_.schema.clear();
  options_.postgres.statement_timeout = 1ms;
  with_database([](Database& db) -> Task<> {
    const Query slow = Query("select pg_sleep(0.05)").timeout(1h);
    co_await db.query(slow);
    co_await db.execute(Query("do $$ begin perform pg_sleep(0.05); end $$").timeout(1h));
    // The commit takes the time here.
    co_await db.execute(Query(R"(do $$ begin
        create temporary table late (id int) on commit drop;
        create function pg_temp.nap() returns trigger language plpgsql
          as 'begin perform pg_sleep(0.05); return new; end';
        create constraint trigger nap after insert on late initially deferred
          for each row execute function pg_temp.nap();
        insert into late values (1);
        end $$)")
                            .timeout(1h));
    co_await expect_error_with("did not answer within 1 ms", db.transaction([&](Transaction& tx) -> Task<> {
      co_await expect_error_with("success", tx.query(slow));
      co_await tx.query("select pg_sleep(60)");
    }));
  });
}

TEST_F(QueryTest, the_slow_query_log_has_the_statement_and_no_values) {
  const std::string sql = endless("select max(i) from c /* secret */\n where 'secret' <> :word and i <> 47.11e3");
  for (const auto threshold : {0ms, 10ms, 3'600'000ms}) {
    options_.slow_query_threshold = threshold;
    with_database([&](Database& db) -> Task<> {
      const auto check = [&] {
        const std::string logged = log_.take();
        EXPECT_EQ(logged.contains("from c where ? <> :word and i <> ?\",\"duration_ms\":"), threshold == 10ms)
            << logged;
        EXPECT_FALSE(logged.contains("secret"));
      };
      const Query slow = Query(sql, named("word", "a secret")).timeout(20ms);
      (void)co_await db.query(slow).result();
      check();
      (void)co_await db.transaction([&](Transaction& tx) { return tx.execute(slow); }).result();
      check();
      (void)co_await db.stream<int>(slow, [](int) -> Task<> { co_return; }).result();
      check();
      (void)co_await with_timeout(200ms, db.query(sql, named("word", "a secret"))).result();
      check();
    });
  }
}

TEST_F(QueryOnSqlite, a_read_only_batch_and_a_backup_do_not_wait_for_the_writer) {
  with_pets([this](Database& db) -> Task<> {
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      co_await tx.execute("delete from pets where id = 1");
      const auto read =
          co_await db.batch({.read_only = true}, {{"select 1"}, {"select * from pets where id > ?", values(0)}});
      EXPECT_EQ(read.at(1).rows.size(), 3U);
      co_await db.execute("vacuum into ?", path("copy.db"));
      co_await expect_error_with("would deadlock", db.query("delete from pets returning id"));
    });
    co_await expect_error_with("already exists", db.execute("vacuum into ?", path("copy.db")));
    const auto copy = co_await Database::open({.path = path("copy.db")});
    co_await expect_equal(copy->exactly_one<int>("select count(*) from pets"), 3);
    const auto written = co_await db.batch({.read_only = true}, {{"select 1"}, {"delete from pets"}});
    EXPECT_EQ(written.at(1).changes, 2);
  });
}

TEST_F(QueryOnSqlite, vacuum_shrinks_the_file) {
  with_pets([this](Database& db) -> Task<> {
    co_await db.execute("insert into pets values (4, ?)", std::string(1'000'000, 'x'));
    co_await db.query("/* nightly */ VACUUM;");
    EXPECT_GT(std::filesystem::file_size(options_.path), 1'000'000U);
    co_await db.execute("delete from pets where id = 4");
    co_await db.execute("vacuum");
    EXPECT_LT(std::filesystem::file_size(options_.path), 100'000U);
    co_await expect_error_with("exactly one", db.execute("vacuum; begin"));
    co_await expect_equal(db.execute("delete from pets"), 3);
  });
}

TEST_F(QueryOnPostgres, a_shared_schema_provides_extensions) {
  options_.postgres.shared_schemas = {"public"};
  with_pets([this](Database& db) -> Task<> {
    co_await db.execute("create extension if not exists pg_trgm schema public");
    co_await db.execute("create index on pets using gin (name gin_trgm_ops)");
    co_await expect_equal(db.exactly_one<std::string>("select current_schema()"), options_.schema);
  });
}

TEST_F(QueryTest, a_list_is_not_taken_for_one_row_after_in) {
  with_database([](Database& db) -> Task<> {
    co_await db.execute("create table kept as select 'a' as name");
    const std::vector<std::string> names{"a", "b"};
    for (const char* rows : {"values (?)", "values ('c'), (?)", "select ?", "select * from (values (?)) as v"})
      co_await expect_error_with("must stand alone",
                                 db.execute(fmt::format("delete from kept where name not in ({})", rows), names));
    co_await expect_equal(db.execute("delete from kept where name not in (values (?))", "a"), 0);
    co_await expect_equal(db.execute("delete from kept where name in (select name from kept where name <> ?)", names),
                          1);
  });
}

}  // namespace
}  // namespace skerry::sql
