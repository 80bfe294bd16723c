// SPDX-License-Identifier: Apache-2.0
//
// The parsers for statements, URLs and column text. tests/conformance/postgres checks them against a server.
#include <gtest/gtest.h>

#include "skerry/sql/postgres/hosts.h"
#include "skerry/sql/postgres/statement_text.h"
#include "skerry/sql/types.h"

namespace skerry::sql::internal::postgres {
namespace {

TEST(StatementText, numbers_placeholders_like_sqlite) {
  EXPECT_EQ(scan_statement("select ?, ?3, ?1, ? limit?offset 1").sql, "select $1, $3, $1, $4 limit $5 offset 1");
  EXPECT_EQ(scan_statement("select ?2, ?1, ?2").parameters, 2U);
  EXPECT_EQ(scan_statement("select doc ?? ?").sql, "select doc ? $1");
  EXPECT_EQ(scan_statement("select doc ? $1").sql, "select doc ? $1");
}

TEST(StatementText, skips_quotes_and_comments) {
  for (const std::string text :
       {"'a''?'", R"('\')", R"(E'\'?')", R"("a""?")", "$$?$1$$", "$a$ $$ ? $a$", "-- ?'\n", "/* /* ? */ ? */", "a$1"}) {
    EXPECT_EQ(scan_statement("select " + text + ", ?").sql, "select " + text + ", $1");
  }
}

TEST(StatementText, finds_the_operation_and_table) {
  EXPECT_EQ(scan_statement("/* x */ Select extract(day from at) from shop.\"Order\" o").summary, "SELECT shop.Order");
  EXPECT_EQ(scan_statement("with a as (select 1 from b) insert into c select * from a").summary, "INSERT c");
  EXPECT_EQ(scan_statement("update only a set x = 1 from b").summary, "UPDATE a");
  EXPECT_EQ(scan_statement("create table if not exists a (x int)").summary, "CREATE a");
  EXPECT_EQ(scan_statement("select x is distinct from E'secret'").summary, "SELECT");
}

TEST(StatementText, tells_reads_from_writes_and_transaction_control) {
  EXPECT_EQ(scan_statement("(select 'update')").kind, StatementKind::kRead);
  EXPECT_EQ(scan_statement("with a as (delete from b returning *) select * from a").kind, StatementKind::kWrite);
  EXPECT_EQ(scan_statement("select 1; Commit").kind, StatementKind::kControl);
  EXPECT_EQ(scan_statement("do $$ begin null; end $$").kind, StatementKind::kUtility);
  EXPECT_EQ(scan_statement("create function f() returns int begin atomic select 1; end").kind, StatementKind::kUtility);
}

TEST(StatementText, finds_what_outlasts_the_transaction) {
  for (const char* sql :
       {"set a.b = 1", "select set_config('a.b', ?, false)", "select pg_catalog.SET_CONFIG(?, ?, ?)",
        "select set_config('a.b', f(1, true), not true)", "select set_config(",
        "do $x$ begin perform set_config('a.b', '1', false); end $x$", "do $$ begin set role a; end $$",
        "update pg_settings set setting = 1", "select 1 into temp t", "create temp table t (a int)",
        "declare c cursor with hold for select 1"}) {
    EXPECT_TRUE(scan_statement(sql).changes_settings) << sql;
  }
  for (const char* sql :
       {"set local a.b = 1", "select set_config('a.b', f(1, false), true), false", "select 'set_config()'",
        "do $$ begin update t set a = 1; end $$", "create temp table t (a int) on commit drop"}) {
    EXPECT_FALSE(scan_statement(sql).changes_settings) << sql;
  }
}

TEST(PostgresUrl, is_split_into_hosts) {
  const auto hosts = parse_hosts("postgres://u:p%40@a:1,[::1],%2Frun:3/shop?sslmode=require").value();
  ASSERT_EQ(hosts.size(), 3U);
  EXPECT_EQ(hosts[0].port, 1);
  EXPECT_EQ(hosts[1].name, "::1");
  EXPECT_EQ(hosts[1].port, 5432);
  EXPECT_EQ(hosts[1].keywords.at("password"), "p@");
  EXPECT_FALSE(hosts[2].needs_lookup);
}

TEST(PostgresUrl, with_the_systems_roots_always_verifies_the_server) {
  for (const std::string mode : {"", "verify-full", "verify-ca", "require", "prefer", "allow", "disable"}) {
    const auto hosts = parse_hosts("postgres://a/b?sslrootcert=system" + (mode.empty() ? "" : "&sslmode=" + mode));
    ASSERT_EQ(hosts.has_value(), mode.empty() || mode == "verify-full") << mode;
    if (!hosts) continue;
    EXPECT_EQ(hosts->front().keywords.at("sslmode"), "verify-full");
  }
}

TEST(PostgresUrl, is_not_quoted_in_errors) {
  for (const char* url :
       {"postgres://u:secret%zz@a", "postgres://u:x@secret@a", "postgres://u:secret/x@a", "postgres://u:secret@a?x=1",
        "postgres://u:p@secret/w@a/shop", "postgres://u:1/secret@a", "postgres://u:p@s?secret=1@a",
        "postgres://u:p/s?secret=1@a", "postgres://a?password=p&secret=1", "postgres://a?password=secret%zz"}) {
    const auto hosts = parse_hosts(url);
    ASSERT_FALSE(hosts) << url;
    EXPECT_FALSE(hosts.error().to_string().contains("secret"));
  }
}

TEST(PostgresUrl, has_its_unknown_parameter_named) {
  const auto hosts = parse_hosts("postgres://u:p@a/shop?sslmode=disable&pool_max_conns=10");
  EXPECT_TRUE(hosts.error().message().contains("\"pool_max_conns\"")) << hosts.error().message();
  for (const char* url :
       {"postgres://u:p?@a/b%40c", "postgres://a/b?user=me@corp", "postgres://u@a?sslrootcert=/x@y"}) {
    EXPECT_TRUE(parse_hosts(url)) << url;
  }
}

TEST(ColumnText, is_rejected_if_it_does_not_fit_the_type) {
  for (const char* text : {"", "2026-02-30", "2026-01-01 25:00", "0044-03-15 BC", "12026-01-01", "9999-01-01"}) {
    EXPECT_FALSE(Codec<std::chrono::system_clock::time_point>::decode(text)) << text;
  }
  for (const char* text : {"", "{", "{1,}", "{,1}", "{\"1}", "{{1}}", "{NULL}", "{x}", "{4294967296}"}) {
    EXPECT_FALSE(Codec<std::vector<int>>::decode(text)) << text;
  }
  EXPECT_FALSE(Uuid::parse("--000000-0000-0000-0000-000000000000"));
}

}  // namespace
}  // namespace skerry::sql::internal::postgres
