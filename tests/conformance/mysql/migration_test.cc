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

}  // namespace
}  // namespace skerry::sql
