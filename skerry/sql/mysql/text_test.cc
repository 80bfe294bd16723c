// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/sql/database.h"
#include "skerry/sql/mysql/script.h"
#include "skerry/sql/mysql/statement_text.h"
#include "skerry/sql/mysql/url.h"
#include "skerry/sql/upsert.h"

namespace skerry::sql::internal::mysql {
namespace {

TEST(MysqlUrl, names_hosts_credentials_and_the_database) {
  auto hosts = parse_url("mysql://u:p%2F@@a:1,[::1]?sslMode=VERIFY_IDENTITY&database-prefix=shop_", "order").value();
  ASSERT_EQ(hosts.size(), 2U);
  EXPECT_EQ(std::tie(hosts[0].name, hosts[0].port, hosts[1].name, hosts[1].port), std::tuple("a", 1, "::1", 3306));
  EXPECT_EQ(hosts[1].keywords["password"], "p/@");
  EXPECT_EQ(hosts[1].keywords["dbname"], "shop_order");
  EXPECT_EQ(parse_url("mariadb://a/shop", "order").value()[0].keywords["dbname"], "shop");
}

TEST(MysqlText, finds_what_outlasts_the_transaction) {
  for (const char* sql :
       {"set @a = 1", "select @a := ?", "select 1 into @a", "call p(@a)", "create temporary table t (a int)"})
    EXPECT_TRUE(scan_statement(sql).changes_session) << sql;
  for (const char* sql : {"select @@time_zone, ':='", "call p(?)", "insert into t values (@a)"})
    EXPECT_FALSE(scan_statement(sql).changes_session) << sql;
}

TEST(MysqlUrl, a_mistake_does_not_show_the_password) {
  for (const char* rest : {"u:secret%zz@a", "u:1/secret@a", "u:1?secret@a", "a?password=p&secret", "u:secret",
                           "u:secret@tcp(a)/b", "u:secret@a?useSSL=true", "a?ssl-mode=verify_ca",
                           "a?ssl-mode=required&ssl-ca=f", "a/b?database-prefix=c", "u%00@a", ""}) {
    const auto hosts = parse_url(fmt::format("mysql://{}", rest), "");
    ASSERT_FALSE(hosts) << rest;
    EXPECT_FALSE(hosts.error().to_string().contains("secret")) << rest;
  }
}

TEST(MysqlStatement, numbered_parameters_repeat_their_arguments) {
  const StatementText text = scan_statement("update `a?` set b = '\\'?', c = 1--?2 # ?\n where d in (?1, ?2, ?) -- ?");
  EXPECT_EQ(text.sql, "update `a?` set b = '\\'?', c = 1--? # ?\n where d in (?, ?, ?) -- ?");
  EXPECT_EQ(text.order, (std::vector<std::size_t>{1, 0, 1, 2}));
  EXPECT_EQ(text.summary, "UPDATE a?");
  EXPECT_EQ(scan_statement("/*!80000 commit */").kind, StatementKind::kControl);
  EXPECT_EQ(scan_statement("set statement a = 1 for update t set v = 1").kind, StatementKind::kWrite);
}

TEST(MysqlStatement, a_parameter_in_values_as_a_table_is_noticed) {
  for (const char* sql : {"values (?)", "delete from t where k not in (values ('a'), ($1))"})
    EXPECT_TRUE(scan_statement(sql).has_parameter_in_values_table) << sql;
  for (const char* sql : {"insert into t values (?) on duplicate key update v = coalesce(values(v), ?, abs(?))",
                          "values row(?)", "select 1 in (values (cast(? as char(9)))), ((?))"})
    EXPECT_FALSE(scan_statement(sql).has_parameter_in_values_table) << sql;
}

TEST(MysqlScript, a_stored_program_is_one_statement_with_any_delimiter) {
  const std::string program =
      "create procedure p() begin if 1 then begin end; select case when 1 then '$$;' end; end if; END";
  for (const char* form : {"{}; do 1", "DELIMITER $$\r\n{}$$\r\ndelimiter ;\r\ndo 1;", "delimiter ;;\n{};;do 1;;",
                           "delimiter //\n{}//\ndo 1//", "delimiter #\n{}#do 1#"}) {
    const std::vector<std::string> statements = split_statements(fmt::format(fmt::runtime(form), program));
    ASSERT_EQ(statements.size(), 2U) << form;
    EXPECT_EQ(statements[0], program);
  }
  EXPECT_EQ(split_statements("create table event (begin int, delimiter int); do 1").size(), 2U);
}

TEST(MysqlScript, a_migration_may_escape_a_double_quote) {
  const auto statements = split_migration(R"(do "a""5\"; b\\", '\"'; do "")").value();
  ASSERT_EQ(statements.size(), 2U);
  EXPECT_EQ(statements[0].sql, R"(do "a""5""; b\\", '\"')");
}

TEST(MysqlScript, a_dump_with_the_state_of_its_source_is_refused) {
  EXPECT_FALSE(split_migration("SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ ''"));
  EXPECT_FALSE(split_migration("CREATE TABLE `skerry_migrations` (version int)"));
}

TEST(MysqlScript, a_migration_cannot_rely_on_table_locks_or_leave_the_binary_log) {
  for (const char* sql :
       {"insert into b select * from a", "delete from a", "drop trigger g", "alter table a rename c"}) {
    EXPECT_FALSE(split_migration(fmt::format("lock tables a write, b write; {}; unlock tables", sql))) << sql;
    EXPECT_TRUE(split_migration(fmt::format("lock tables a write; insert into a values (1); unlock tables; {}", sql)));
  }
  EXPECT_FALSE(split_migration("set @@session.sql_log_bin = 0"));
}

TEST(Upsert, changes_only_what_mysql_needs_and_can_express) {
  const auto db = Database::create({.url = "mysql://"});
  const char* update = "insert into t values (1) on conflict (k) do update set v = t.v + excluded.v, w = 'excluded.w'";
  EXPECT_EQ(upsert(*db, update),
            "insert into t values (1) on duplicate key update v = t.v + values(v), w = 'excluded.w'");
  EXPECT_EQ(upsert(*Database::create({}), update), update);
  EXPECT_EQ(upsert(*db, "insert into t (k) values (1) on conflict do nothing"),
            "insert into t (k) values (1) on duplicate key update k = k");
  for (const char* kept : {"insert into t values (1) on conflict do nothing",
                           "insert into t values (1) on conflict (k) where v do nothing", "on conflict"})
    EXPECT_EQ(upsert(*db, kept), kept);
}

// With -Werror=switch, as in programs that were written before kMysql.
constexpr bool has_server(Engine engine) {
  switch (engine) {
    case Engine::kSqlite:
      return false;
    case Engine::kPostgres:
      break;
  }
  return true;
}
static_assert(has_server(Engine::kMysql));

}  // namespace
}  // namespace skerry::sql::internal::mysql
