# SPDX-License-Identifier: Apache-2.0
"""Compiles small programs with mapped structs. Usage: compile_test.py COMPILER [FLAG...]"""
import re
import subprocess
import sys
import unittest

ORDER = """
#include <boost/describe/class.hpp>
#include <deque>
using namespace skerry;
struct Line { int count; std::vector<std::deque<int>> history; };
BOOST_DESCRIBE_STRUCT(Line, (), (count, history))
struct Order { std::optional<Line> line; };
BOOST_DESCRIBE_STRUCT(Order, (), (line))
"""
# Each struct named Bad... has one mistake.
DESCRIPTIONS = """
#include <boost/json/value.hpp>
using namespace skerry;
#define MEMBERS std::string a; std::optional<int> b; Patch<std::string> c; std::vector<int> d; Timestamp e; Uuid f; \\
  std::optional<std::string> g; std::map<std::string, int> h; boost::json::value i; Date j; Patch<int> k; \\
  std::chrono::seconds l; std::optional<Uuid> m; std::set<int> n; sql::Json<int> o;
struct Whole { MEMBERS };
BOOST_DESCRIBE_STRUCT(Whole, (), (a, b, c, d, e, f, g, h, i, j, k, l, m, n, o))
struct BadMember { MEMBERS };
BOOST_DESCRIBE_STRUCT(BadMember, (), (b, c, d, e, f, g, h, i, j, k, l, m, n, o))
struct BadBase : Whole { int x; };
BOOST_DESCRIBE_STRUCT(BadBase, (), (x))
struct BadParent { int x; };
BOOST_DESCRIBE_STRUCT(BadParent, (), ())
struct Child : BadParent { int y; };
BOOST_DESCRIBE_STRUCT(Child, (BadParent), (y))
struct Counted { int x, secret; static constexpr int kUnmappedMembers = 1; };
BOOST_DESCRIBE_STRUCT(Counted, (), (x))
struct BadRules { int x; static constexpr auto kRule = rules(field(&BadRules::x).min(1)); };
BOOST_DESCRIBE_STRUCT(BadRules, (), (x))
struct BadList { int x; static constexpr std::array kRequiredField{"x"}; };
BOOST_DESCRIBE_STRUCT(BadList, (), (x))
struct BadRow { int x, y; };
BOOST_DESCRIBE_STRUCT(BadRow, (), (x))
template <class... T> bool reads() { return (parse_json<T>("") && ...); }
bool f(sql::Row row) {
  return row.as<BadRow>() && reads<Whole, BadMember, BadBase, Child, Counted, BadRules, BadList>();
}
"""


def compile_program(headers: list[str], text: str, *flags: str) -> "subprocess.CompletedProcess[str]":
    source = "".join(f'#include "skerry/{header}"\n' for header in headers) + text
    return subprocess.run([*sys.argv[1:], "-std=c++23", "-xc++", "-", "-S", "-o", "-", *flags], input=source, text=True,
                          capture_output=True, check=False, timeout=600)


class Compile(unittest.TestCase):
    def expect_short_error(self, header: str, use: str, advice: str, *flags: str) -> None:
        result = compile_program([header], ORDER + use, *flags)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("&Line::history", result.stderr)
        self.assertIn(advice, result.stderr)
        self.assertLess(len(result.stderr.splitlines()), 10, result.stderr)

    def test_a_handler_names_the_member_without_a_json_mapping(self) -> None:
        self.expect_short_error("service/service.h", """void set_up(Service& app) {
            app.post("/", [](http::FromJson<Order> order) -> Task<Order> { co_return *order; }); }
            """, "no JSON mapping")

    def test_optimisation_keeps_the_error(self) -> None:
        self.expect_short_error("base/json.h", "auto f(const char* text) { return to_json(*parse_json<Order>(text)); }",
                                "no JSON mapping", "-O2")

    def test_a_query_string_names_the_member(self) -> None:
        self.expect_short_error("http/routes.h", "auto f(http::Request& r) { return http::parse_query<Line>(r); }",
                                "cannot be a parameter")

    def test_a_row_names_the_member(self) -> None:
        self.expect_short_error("sql/database.h", 'auto f(sql::Database& db) { return db.one<Order>(""); }',
                                "no SQL mapping")

    def test_what_a_description_would_ignore_is_refused(self) -> None:
        headers = ["base/model.h", "sql/json.h"]
        warnings = ("-Wall", "-Wextra", "-Wno-missing-field-initializers")
        errors = compile_program(headers, DESCRIPTIONS, *warnings).stderr
        self.assertNotIn("warning:", errors)
        mistakes = set(re.findall(r"Bad\w+", DESCRIPTIONS))
        self.assertEqual(errors.count("error: static assertion failed"), len(mistakes), errors)
        for name in mistakes:
            self.assertIn(f"WholeDescription<{name}>", errors)

    def test_a_dropped_error_is_a_warning(self) -> None:
        text = 'skerry::Error own(); void f() { skerry::Error::permission_denied("no"); own(); }'
        self.assertEqual(compile_program(["base/error.h"], text).stderr.count("warning: ignoring return"), 2)

    def test_a_task_that_is_stored_and_never_awaited_is_a_warning(self) -> None:
        text = """skerry::Task<> save();
            skerry::Task<> f() { auto forgotten = save(); auto later = save(); co_await later; }"""
        result = compile_program(["async/task.h"], text, "-Wunused-variable")
        self.assertEqual(result.stderr.count("[-Wunused-variable]"), 1, result.stderr)

    def test_a_dropped_result_is_a_warning(self) -> None:
        text = """skerry::Result<int> user(); skerry::Result<> check();
            void f() {
              user();
              check();
              (void)check();
            }"""
        result = compile_program(["base/result.h"], text)
        self.assertEqual(result.stderr.count("warning: ignoring return"), 2, result.stderr)

    def test_without_the_model_header_its_names_belong_to_the_program(self) -> None:
        names = ("Uuid", "Date", "Timestamp", "Decimal", "Blob", "Patch", "Mapping", "FieldError", "FieldRules",
                 "JsonNames", "JsonNulls", "field", "field_errors", "invalid_fields", "rules", "model")
        own = "".join(f"struct {name} {{}}; {name} own_{name};\n" for name in names)
        result = compile_program(["service/service.h", "sql/database.h", "sql/json.h", "events/publish.h"],
                                 "using namespace skerry;\n" + own)
        self.assertEqual(result.returncode, 0, result.stderr)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
