// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/parser.h"

#include <gtest/gtest.h>

#include <string>

namespace skerry::platform::collector::promql {
namespace {

std::string problem_in(const std::string& text) {
  const Result<Node> tree = parse_tree(text);
  return tree ? "" : tree.error().message();
}

TEST(Parser, accepts_what_people_write) {
  for (const char* text :
       {R"({__name__=~".+",})", R"({"http.requests", "service.name"='a'})", "SUM BY (a,) (x) # note\r\n",
        "sum(x) without ()", "x[5m:] offset -5m", "x[300] @ 1e3 offset 60", "x[5m * 2 : 1m] offset (1h + 5m)",
        "x @ end()", "a:b:c{on='1'}", "sum + offset", "x > bool on() group_left y", "rate(x[1h])[1d:5m]"}) {
    EXPECT_EQ(problem_in(text), "") << text;
  }
}

TEST(Parser, reads_literals_and_follows_precedence) {
  const std::pair<const char*, double> cases[] = {{"0x1f", 31},     {"010", 8},   {"1_000", 1000}, {".5e+1", 5},
                                                  {"1h30m", 5400},  {"-2^2", -4}, {"2^3^2", 512},  {"2^-1", 0.5},
                                                  {"1+2*3-4/2", 5}, {"8-3-2", 3}, {"-7%4", -3}};
  for (const auto& [text, value] : cases) EXPECT_EQ(parse_tree(text).value().number, value) << text;
  EXPECT_EQ(parse_tree(R"("\t\"\x41\101\u00e9\U0001F600")").value().text, "\t\"AA\xc3\xa9\xf0\x9f\x98\x80");
  EXPECT_EQ(parse_tree(R"(`\d`)").value().text, R"(\d)");
}

TEST(Parser, errors_give_the_position_and_the_cause) {
  EXPECT_EQ(problem_in(""), "1:1: parse error: unexpected end of input, expected an expression");
  EXPECT_EQ(problem_in("sum(\n  rate(x)\n)"),
            "2:8: parse error: argument 1 of rate must be a range vector, got an instant vector");
  EXPECT_EQ(problem_in("x{a=b}"), "1:5: parse error: unexpected 'b', expected a quoted string");
  EXPECT_EQ(problem_in("1 + nope(x)"), "1:5: parse error: unknown function 'nope'");
  EXPECT_EQ(problem_in("round()"), "1:1: parse error: round takes at least 1 argument, got 0");
  EXPECT_EQ(problem_in("x[$__interval]"), "1:3: parse error: unexpected character '$'");
}

TEST(Parser, rejects_invalid_expressions) {
  for (const char* text : {"{}",
                           "{a=~'.*'}",
                           "x{a=~'('}",
                           "x{__name__='y'}",
                           "x{a:b='1'}",
                           "x{a='\\d'}",
                           "'open",
                           "1.2.3",
                           "x[0s]",
                           "x[y]",
                           "x[5m][5m]",
                           "(x)[5m]",
                           "x offset 1m [5m]",
                           "x offset 1m offset 1m",
                           "sum(x) offset 1m",
                           "x @ Inf",
                           "1[5m:]",
                           "1 > 2",
                           "x + bool y",
                           "1 and x",
                           "x and on(a) group_left y",
                           "x + on(a) 1",
                           "x * on(a) group_left(a) y",
                           "x[5m] + 1",
                           "-'a'",
                           "topk(x)",
                           "sum(x,)",
                           "sum by (a) (x) by (b)",
                           "time(1)",
                           "x y",
                           "(x",
                           "x offset 1e12"}) {
    EXPECT_TRUE(problem_in(text).contains("parse error")) << text;
  }
}

TEST(Parser, limits_depth_and_size) {
  std::string chain = "x";
  for (std::size_t i = 1; i < kMaxExpressionDepth; ++i) chain += " or x";
  EXPECT_EQ(problem_in(chain), "");
  EXPECT_TRUE(problem_in(chain + " or x").contains("levels deep"));
  EXPECT_TRUE(problem_in(std::string(10'000, '(')).contains("levels deep"));
  EXPECT_TRUE(problem_in(std::string(10'000, '-') + "x").contains("levels deep"));
  EXPECT_TRUE(problem_in(std::string(kMaxExpressionTokens, ',')).contains("tokens"));
  EXPECT_TRUE(problem_in(std::string(kMaxExpressionBytes + 1, 'x')).contains("bytes"));
  std::string regexes = "x{";
  for (int i = 0; i < 500; ++i) regexes += "a=~'b',";
  EXPECT_EQ(problem_in(regexes + "}"), "");
  EXPECT_TRUE(problem_in(regexes + "a!~'c'}").contains("over 500 regular expressions"));
  EXPECT_TRUE(problem_in(R"(x{a=~`\pL{400}`})").contains("too large"));
}

}  // namespace
}  // namespace skerry::platform::collector::promql
