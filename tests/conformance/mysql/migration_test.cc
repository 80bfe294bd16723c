// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/mysql/fixture.h"
#include "tests/support/fault_proxy.h"

namespace skerry::sql {
namespace {

MigrationSet second_migration(std::string script) { return MigrationSet::from_files({{"2_x.sql", std::move(script)}}); }

TEST_F(Mysql, a_migration_says_where_it_stopped_and_continues_there) {
  with_counter([](Database& db) -> Task<> {
    const std::string start =
        "set @step = 10;\nupdate t set v = v + 1;\nalter table t add w int;\nbegin; update t set v = v + @step;\n";
    const MigrationSet wrong = second_migration(start + "wrong; commit");
    co_await expect_error_with("migration 2 (2_x.sql): stopped at line 4", db.migrate(wrong));
    const auto status = co_await db.migration_status(wrong);
    EXPECT_EQ(status.back().state, MigrationState::kPartial);
    co_await expect_error_with("were changed", db.migrate(second_migration("do 1")));
    for (int i = 0; i < 2; ++i)
      co_await expect_error_with("already exists",
                                 db.migrate(second_migration(start + "commit; create table t (n int)")));
    co_await db.migrate(second_migration(start + "commit"));
    co_await expect_equal(counter(db), 11);
    co_await expect_equal(db.exactly_one<bool>("select @step is null"), true);
  });
}

TEST_F(Mysql, interrupted_ddl_is_repeated_only_if_that_is_harmless) {
  conformance::FaultProxy proxy(port());
  options_.url = url_through(proxy.port());
  with_counter([&](Database& db) -> Task<> {
    const MigrationSet set =
        second_migration("create table u (n int);\nalter table t add w int;\nupdate t set v = v + 1");
    proxy.drop_reply_to("create table u");
    co_await expect_error_with("stopped at line 1", db.migrate(set));
    proxy.drop_reply_to("alter table");
    co_await expect_error_with("stopped at line 2", db.migrate(set));
    co_await expect_error_with("set next_statement = 'applied' where version = 2", db.migrate(set));
    co_await db.execute("update skerry_migration_progress set next_statement = 'applied' where version = 2");
    proxy.drop_reply_to("update t");
    co_await expect_error_with("stopped at line 3", db.migrate(set));
    co_await db.migrate(set);
    co_await expect_equal(counter(db), 1);
  });
}

TEST_F(Mysql, skerrys_own_tables_are_completed_after_an_interruption) {
  conformance::FaultProxy proxy(port());
  options_.url = url_through(proxy.port());
  with_database([&](Database& db) -> Task<> {
    const char* script = "create table a (n int); create index i on a (n); insert into a values (1)";
    proxy.drop_reply_to("\3insert into a");
    co_await expect_error_with("lost the connection", create_test_tables(db, script));
    for (int i = 0; i < 2; ++i) co_await create_test_tables(db, script);
    co_await expect_equal(db.exactly_one<int>("select n from a"), 1);
  });
}

TEST_F(Mysql, a_file_in_the_form_of_a_dump_is_a_migration) {
  with_database([](Database& db) -> Task<> {
    co_await db.migrate(second_migration(R"(/*M!999999\- enable the sandbox mode */
/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
--
CREATE TABLE `a;` (`s` text COMMENT "x") /*!50100 ENGINE=InnoDB */;
LOCK TABLES `a;` WRITE;
/*!40000 ALTER TABLE `a;` DISABLE KEYS */;
INSERT INTO `a;` VALUES ('it\'s;');
UNLOCK TABLES;
DELIMITER ;;
/*!50003 CREATE*/ /*!50003 TRIGGER g BEFORE UPDATE ON `a;` FOR EACH ROW begin set new.s = upper(old.s); end */;;
DELIMITER ;
/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;)"));
    co_await db.execute("update `a;` set s = ''");
    co_await expect_equal(db.exactly_one<std::string>("select s from `a;`"), "IT'S;");
  });
}

TEST_F(Mysql, a_dump_does_not_empty_the_database_that_it_was_made_of) {
  with_counter([this](Database& db) -> Task<> {
    for (const char* drop :
         {"DROP TABLE IF EXISTS `t`", "drop table if exists u, `{}`.t", "/*!40000 DROP DATABASE IF EXISTS `{}`*/"}) {
      const std::string dump = fmt::format(fmt::runtime(drop), options_.schema) + "; create table t (n int)";
      co_await expect_error_with("--migration-baseline", db.migrate(second_migration(dump)));
    }
    co_await expect_equal(counter(db), 0);
    const MigrationSet meant =
        MigrationSet::from_files({{"2_x.sql", "drop table if exists u; create table u (n int); drop table if exists u"},
                                  {"3_x.sql", "drop table if exists t"}});
    co_await db.migrate(meant);
  });
}

TEST_F(Mysql, a_migration_continues_with_the_values_that_its_variables_had) {
  with_counter([](Database& db) -> Task<> {
    const std::string start = R"(
      create table u (id serial, s text);
      select k, 1.50, 1e0 / 4, x'ff', '😀' into @k, @d, @`a b`, @b, @s from t;
      set @old = (select v from t);
      update t set v = 5;
      insert into u (s) values ('');
      set @id = last_insert_id();
      insert into u (s) values ('');)";
    const std::string end = "update u set s = concat_ws(' ', @k, @d, @`a b`, hex(@b), @s, @old, @id, last_insert_id())";
    co_await expect_error_with("stopped at line 9", db.migrate(second_migration(start + "\nwrong;" + end)));
    co_await db.migrate(second_migration(start + end));
    co_await expect_equal(db.exactly_one<std::string>("select max(s) from u"), "n 1.50 0.25 FF 😀 0 1 2");
    co_await expect_equal(db.exactly_one<int>("select count(*) from skerry_migration_variables"), 0);
  });
}

TEST_F(Mysql, a_migration_continues_after_it_has_dropped_what_it_had_read) {
  with_counter([](Database& db) -> Task<> {
    const std::string start =
        "set @n = (select count(*) from t); set @q = 'delete from t'; prepare s from @q; execute s; deallocate prepare "
        "s; drop table t; set foreign_key_checks = 0; set @q = 'create table u as select @n + @@foreign_key_checks as "
        "n'; prepare s from @q;";
    co_await expect_error_with("stopped at", db.migrate(second_migration(start + "wrong")));
    co_await db.migrate(second_migration(start + "execute s"));
    co_await expect_equal(db.exactly_one<int>("select n from u"), 1);
  });
}

TEST_F(Mysql, a_migration_does_not_take_a_permanent_table_for_its_lost_temporary_one) {
  with_counter([](Database& db) -> Task<> {
    const std::string create = "create temporary table `t` (n int);";
    co_await expect_error_with("stopped at", db.migrate(second_migration(create + "wrong; drop table t")));
    co_await expect_error_with("would use the permanent one", db.migrate(second_migration(create + "drop table t")));
    co_await db.migrate(second_migration(create + create + "drop table t"));
    co_await expect_equal(counter(db), 0);
  });
}

TEST_F(Mysql, a_migration_sees_the_row_count_of_its_own_last_statement) {
  with_counter([](Database& db) -> Task<> {
    co_await db.migrate(
        second_migration("insert into t values ('a', 0), ('b', 0); set @n = row_count(); update t set v = @n"));
    co_await expect_equal(counter(db), 2);
  });
}

TEST_F(Mysql, a_frozen_migration_loses_its_lock_like_a_transaction) {
  options_.postgres.idle_transaction_timeout = 77s;
  with_counter([](Database& db) -> Task<> {
    co_await db.migrate(second_migration("update t set v = @@wait_timeout"));
    co_await expect_equal(counter(db), 77);
  });
}

}  // namespace
}  // namespace skerry::sql
