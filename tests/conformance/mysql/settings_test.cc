// SPDX-License-Identifier: Apache-2.0
//
// The URL's parameters for a database that other programs use too. The server is at +08:00.
#include "tests/conformance/mysql/fixture.h"

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry::sql {
namespace {

using std::chrono::sys_days;

class MysqlSettings : public Mysql {
 protected:
  void with_parameters(const std::string& parameters, const std::function<Task<>(Database&)>& body) {
    options_.url = url_ + "?" + parameters;
    with_database(body);
  }
  static constexpr Timestamp kEvening = sys_days(2026y / 1 / 31) + 20h + 1us;
};

TEST_F(MysqlSettings, a_timestamp_is_stored_in_local_time_and_comes_back_unchanged) {
  options_.strict = true;
  with_parameters("time-zone=server", [](Database& db) -> Task<> {
    co_await db.execute("create table x (d datetime(6), s timestamp(6) null)");
    co_await db.execute("create procedure put(t datetime(6)) insert x values (t, t)");
    co_await db.execute("insert x values (?1, ?1)", kEvening);
    co_await db.execute("insert x values (?, ?)", values(kEvening, kEvening));
    co_await db.execute("call put(?)", kEvening);
    co_await db.transaction(
        [](Transaction& tx) { return tx.copy_rows("x", {"d", "s"}, {values(kEvening, kEvening)}); });
    co_await expect_equal(db.exactly_one<std::string>("select distinct concat(d, ' ', unix_timestamp(s)) from x"),
                          "2026-02-01 04:00:00.000001 1769889600.000001");
    const Value read = co_await db.exactly_one<Value>("select max(d) from x");
    co_await expect_equal(
        db.exactly_one<int>("select count(*) from x where d = ? and s in (?)", read, std::vector{kEvening}), 4);
    for (const char* column : {"d", "s", "?1", "coalesce(?1, d)", "greatest(s, ?1)", "cast(?1 as datetime(6))"}) {
      const Query query(fmt::format("select distinct {} from x where d = ?1", column), kEvening);
      EXPECT_EQ(co_await db.exactly_one<Timestamp>(query), kEvening) << column;
      co_await db.stream<Timestamp>(query, [&](Timestamp streamed) -> Task<> {
        EXPECT_EQ(streamed, kEvening) << column;
        co_return;
      });
    }
    co_await expect_equal(db.exactly_one<Timestamp>("select ?", values(kEvening)), kEvening);
    co_await expect_error_with("years 0 to 9999",
                               db.execute("insert x (d) values (?)", Timestamp(sys_days(9999y / 12 / 31) + 20h)));
  });
}

TEST_F(MysqlSettings, a_time_mixed_with_a_literal_has_the_zone_only_if_that_is_a_timestamp) {
  with_parameters("time-zone=%2B08:00", [](Database& db) -> Task<> {
    co_await db.execute("create table x (d datetime)");
    co_await db.execute("insert x values (null)");
    co_await expect_equal(db.exactly_one<Timestamp>("select coalesce(d, '1970-01-01 08:01:00') from x"),
                          Timestamp(8h + 60s));
    co_await expect_equal(db.exactly_one<Timestamp>("select coalesce(d, timestamp '1970-01-01 08:01:00') from x"),
                          Timestamp(60s));
  });
}

TEST_F(MysqlSettings, dates_and_text_have_no_zone) {
  with_parameters("time-zone=-05:00", [](Database& db) -> Task<> {
    const sys_days day = 2026y / 1 / 31;
    co_await db.execute("create table x (d date, note text, at datetime(6))");
    co_await db.execute("create procedure put(v date) update x set d = v");
    co_await db.execute("insert x values (?1, ?2, ?2)", day, kEvening);
    co_await expect_equal(db.exactly_one<sys_days>("select d from x where d = ?1 and date(at) = ?1", day), day);
    co_await db.execute("call put(?)", day);
    co_await expect_equal(db.exactly_one<sys_days>("select d from x"), day);
    co_await expect_equal(db.exactly_one<Timestamp>("select note from x where note = ?", kEvening), kEvening);
    const std::string text = "2026-01-31 12:30:00.000000Z";
    co_await db.execute("update x set note = ?", text);
    co_await expect_equal(db.exactly_one<std::string>("select note from x"), text);
  });
}

TEST_F(MysqlSettings, a_named_zone_uses_the_servers_tables_and_warns_of_what_it_cannot_keep) {
  with_database([this](Database& db) -> Task<> {
    // Oslo lacks its summer.
    for (const char* rows :
         {"time_zone values (1, 'N'), (2, 'N')", "time_zone_name values ('Asia/Tokyo', 1), ('Europe/Oslo', 2)",
          "time_zone_transition_type values (1, 0, 32400, 0, 'JST'), (2, 0, 3600, 0, 'CET')"})
      co_await db.execute(fmt::format("replace mysql.{}", rows));
    const auto japan = co_await open(url_ + "?time-zone=Asia/Tokyo");
    co_await expect_equal(japan->exactly_one<Timestamp>("select from_unixtime(60)"), Timestamp(60s));
    co_await expect_equal(japan->exactly_one<int>("select hour(?)", kEvening), 5);
    EXPECT_EQ(log_.take(), "");
    const auto oslo = co_await open(url_ + "?time-zone=Europe/Oslo");
    EXPECT_TRUE(log_.take().contains("other rules"));
    for (const int hour : {-1, 0, 1, 2}) {
      co_await oslo->query(fmt::format("select hour(?), {}", hour), Timestamp(sys_days(2026y / 10 / 25) + hour * 1h));
      EXPECT_EQ(log_.take().contains("clocks go back"), hour == 0 || hour == 1) << hour;
    }
  });
}

TEST_F(MysqlSettings, a_zero_date_is_an_empty_optional_or_an_error_with_advice) {
  with_parameters("zero-dates=null", [this](Database& db) -> Task<> {
    co_await db.execute("create table x (at datetime, day date)");
    co_await db.execute("insert x values (0, 0)");
    EXPECT_FALSE(co_await db.exactly_one<std::optional<Timestamp>>("select at from x"));
    const auto plain = co_await open(url_);
    co_await expect_error_with("zero-dates=null", plain->query<std::optional<Timestamp>>("select at from x"));
    co_await expect_error_with("zero-dates=null", plain->query<std::chrono::year_month_day>("select day from x"));
  });
}

TEST_F(MysqlSettings, a_replica_has_the_settings_of_its_primary) {
  options_.postgres.replica_url = url_;
  with_parameters("time-zone=%2B08:00", [this](Database& db) -> Task<> {
    co_await expect_equal(db.replica().exactly_one<Timestamp>("select timestamp '1970-01-01 08:01:00'"),
                          Timestamp(60s));
    options_.postgres.replica_url = url_ + "?time-zone=UTC";
    co_await expect_error_with("primary's URL only", open(options_.url));
  });
}

TEST_F(MysqlSettings, the_records_of_migrations_stay_in_utc) {
  with_parameters("time-zone=server", [](Database& db) -> Task<> {
    co_await create_counter(db);
    co_await db.fill_once("rows", [](Transaction&) -> Task<> { co_return; });
    for (const char* sql : {"select applied_at from skerry_migrations", "select filled_at from skerry_fills"}) {
      const Timestamp time = co_await db.exactly_one<Timestamp>(sql);
      EXPECT_LT(std::chrono::abs(time - system_now()), 1h) << sql;
    }
  });
}

TEST_F(MysqlSettings, no_mode_lets_a_value_be_cut_or_changes_the_dialect) {
  with_parameters("sql-mode=no_auto_value_on_zero", [](Database& db) -> Task<> {
    co_await db.execute("create table x (id serial, \"key\" varchar(2))");
    co_await db.execute("insert x values (0, 'a' || 'b')");
    co_await expect_equal(db.exactly_one<int>("select id from x where \"key\" = 'ab'"), 0);
    co_await expect_error_with("INVALID_ARGUMENT", db.execute("insert x values (1, 'abc')"));
  });
}

TEST_F(MysqlSettings, a_bad_value_is_refused_with_advice) {
  with_database([this](Database& db) -> Task<> {
    const std::vector<std::pair<std::string, std::string>> cases{
        {"time-zone=Mars/Olympus", "expected UTC, an offset"},
        {"time-zone=", "expected UTC, an offset"},
        {"time-zone=UTC',sql_mode='", "time-zone must be"},
        {"time-zone=+23:00", "time-zone=+23:00: Unknown or incorrect time zone"},
        {"time-zone=Europe/Berlin", "mysql_tzinfo_to_sql"},
        {"collation=latin1_swedish_ci", "one of utf8mb4"},
        {"collation=utf8mb4_bin,sql_mode=0", "one of utf8mb4"},
        {"collation=utf8mb4_martian_ci", "`show collation`"},
        {"sql-mode=NO_BACKSLASH_ESCAPES", "list those that you need"},
        {"sql-mode=TRADITIONAL'", "list those that you need"},
        {is_mariadb() ? "sql-mode=TIME_TRUNCATE_FRACTIONAL" : "sql-mode=TIME_ROUND_FRACTIONAL", "sql-mode=TIME_"},
        {"zero-dates=yes", "null or error"}};
    for (const auto& [parameter, advice] : cases) co_await expect_error_with(advice, open(url_ + "?" + parameter));
    co_await db.execute("set global sql_mode = 'NO_BACKSLASH_ESCAPES'");
    co_await expect_error_with("\"NO_BACKSLASH_ESCAPES\"", open(url_ + "?sql-mode=server"));
    co_await db.execute("set global sql_mode = ''");
  });
}

TEST_F(MysqlSettings, a_database_is_not_selected_while_another_instance_may_be_creating_it) {
  with_database([this](Database& db) -> Task<> {
    std::unique_ptr<Database> second;
    DatabaseOptions patient = options_;
    patient.postgres.connect_timeout = patient.postgres.acquire_timeout = 2min;
    co_await with_scope([&](Scope& scope) -> Task<> {
      co_await db.transaction({.lock = "skerry_create_database"}, [&](Transaction& tx) -> Task<> {
        co_await tx.query("select 1");  // the first statement takes the lock
        scope.go([&]() -> Task<> { second = co_await Database::open(patient); });
        co_await with_timeout(
            50s, until_true(db, "select count(*) > 0 from information_schema.processlist where state = 'User lock'"));
      });
    });
    EXPECT_EQ(co_await db.one<int>("select is_free_lock(sha2(concat(database(), ':skerry_create_database'), 256))"), 1);
    EXPECT_FALSE(log_.take().contains("without its lock"));
  });
}

TEST_F(MysqlSettings, an_instance_that_hangs_with_the_lock_only_delays_another_which_warns) {
  with_database([this](Database& db) -> Task<> {
    co_await db.transaction({.lock = "skerry_create_database"}, [&](Transaction& tx) -> Task<> {
      co_await tx.query("select 1");
      co_await open(url_);
    });
    EXPECT_TRUE(log_.take().contains("without its lock"));
  });
}

TEST_F(MysqlSettings, a_named_database_on_a_server_with_a_local_zone_needs_the_choice_of_a_zone) {
  with_database([this](Database& db) -> Task<> {
    const std::string named_url = url_ + "/" + co_await db.exactly_one<std::string>("select database()");
    co_await expect_error_with("time-zone=server", open(named_url));
    for (const char* zone : {"UTC", "server"}) co_await open(named_url + "?time-zone=" + zone);
  });
}

TEST_F(MysqlSettings, one_warning_names_the_parameters_that_a_database_needs) {
  with_database([this](Database& db) -> Task<> {
    EXPECT_EQ(log_.take(), "");
    const auto legacy = co_await open(url_ + "?zero-dates=null");
    co_await legacy->execute("create table x (at datetime not null default '0000-00-00 00:00:00')");
    co_await db.execute("alter database collate utf8mb4_general_ci");
    co_await db.execute("set global sql_mode = 'NO_AUTO_VALUE_ON_ZERO'");
    const auto plain = co_await open(url_);
    co_await plain->transaction([&](Transaction& tx) -> Task<> {
      co_await tx.query("select 1");
      co_await plain->query("select 1");  // on a second connection
    });
    const std::string logged = log_.take();
    EXPECT_EQ(logged.rfind("{\"time\""), 0U) << logged;
    for (const char* parameter : {"time-zone=", "collation=", "sql-mode=", "zero-dates="})
      EXPECT_TRUE(logged.contains(parameter)) << logged;
    co_await open(url_ + "?time-zone=UTC&collation=server&sql-mode=server&zero-dates=error");
    EXPECT_EQ(log_.take(), "");
    co_await db.execute("set global sql_mode = ''");
  });
}

}  // namespace
}  // namespace skerry::sql
