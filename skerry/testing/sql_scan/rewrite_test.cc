// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/sql_scan/rewrite.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace skerry::testing::sql_scan {
namespace {

/// The rewritten code, with a short name for the wrapper and without its number.
std::string code_of(std::string_view source) {
  const std::string copy = with_noted_sql("a.cc", source, true);
  constexpr std::string_view kStart = "#line 1 \"a.cc\"\n";
  if (!copy.contains(kStart)) return "unchanged";
  std::string code = copy.substr(copy.find(kStart) + kStart.size());
  for (std::size_t at = 0; (at = code.find("::skerry::testing::internal::noted_query<")) != std::string::npos;)
    code.replace(at, code.find(", ", at) + 2 - at, "N<");
  return code;
}

TEST(SqlScan, wraps_the_statement_and_its_arguments) {
  EXPECT_EQ(code_of(R"(db->one<std::optional<a::B>>("select " /* , */ "?", f(1, ')'), {1'0, 2});)"),
            R"(db->one<std::optional<a::B>>(N<std::optional<a::B>>("select " /* , */ "?", f(1, ')'), {1'0, 2}));)");
  EXPECT_EQ(code_of("tx.execute(R\"x(delete\nfrom \")\")x\"sv);"),
            "tx.execute(N<void>(R\"x(delete\nfrom \")\")x\"sv));");
  EXPECT_EQ(code_of(R"(db.stream("select a", [](Row) {});)"),
            R"(db.stream(N<::skerry::sql::Row>("select a"), [](Row) {});)");
  EXPECT_EQ(code_of(R"(db.insert_returning("id", "insert a", db.one<int>("select b"));)"),
            R"(db.insert_returning("id", N<void>("insert a", db.one<int>(N<int>("select b"))));)");
}

TEST(SqlScan, follows_a_name_only_if_it_can_have_one_text) {
  const std::string call = "db.execute(q);";
  for (const std::string constant : {R"(constexpr char q[] = "delete a";)", R"(const std::string q{"delete a"};)"})
    EXPECT_EQ(code_of(constant + call), constant + "db.execute(N<void>(q));");
  for (const std::string other :
       {R"(std::string q = "delete a"; q += x;)", R"(const char* q = "delete a"; q = x;)",
        R"(const auto q = "delete a"; void f(std::string_view q) {)", R"(const std::string q = "delete a" + x;)"}) {
    EXPECT_EQ(code_of(other + call), "unchanged") << other;
  }
}

TEST(SqlScan, leaves_other_calls_comments_and_strings_alone) {
  for (const char* source : {R"(// db.execute("delete a");)", R"(x = "db.execute(\"delete a\");";)", "request.query();",
                             R"(execute("delete a");)", "a.one < b; c > (d);"}) {
    EXPECT_TRUE(with_noted_sql("a.cc", source, true).contains("note_sql_sites({})")) << source;
  }
  EXPECT_EQ(code_of(R"(redis.execute("GET key");)"), "unchanged");
}

TEST(SqlScan, names_the_line_and_the_reason_of_what_it_skips) {
  EXPECT_TRUE(with_noted_sql("a\"b.h", "\xEF\xBB\xBF\r\n\r\ndb.execute(\"delete a\");", false)
                  .contains(R"({"a\"b.h", 3, "delete a", "the call is not in one of the SOURCES", ""})"));
}

TEST(SqlScan, finds_the_headers_that_may_lie_beside_a_source) {
  EXPECT_EQ(quoted_includes("#include <a>\n# include \"b.h\"\n// #include \"c.h\""), std::set<std::string>{"b.h"});
}

TEST(SqlScan, takes_a_source_that_ends_anywhere) {
  const std::string_view source =
      R"x(const auto k = R"a(select )a"; db.one<A<B>>(k, 'x', "\\"); sql::patch<A>(/* */);)x";
  for (std::size_t size = 0; size <= source.size(); ++size)
    EXPECT_TRUE(with_noted_sql("a.cc", std::string(source.substr(0, size)), true).contains("note_sql_sites"));
}

}  // namespace
}  // namespace skerry::testing::sql_scan
