# SPDX-License-Identifier: Apache-2.0
"""Compiles small programs with mapped structs. Usage: compile_test.py COMPILER [FLAG...]"""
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

    def test_without_the_model_header_its_names_belong_to_the_program(self) -> None:
        names = ("Uuid", "Date", "Timestamp", "Decimal", "Blob", "Patch", "Mapping", "FieldError", "FieldRules",
                 "JsonNames", "JsonNulls", "field", "field_errors", "invalid_fields", "rules", "model")
        own = "".join(f"struct {name} {{}}; {name} own_{name};\n" for name in names)
        result = compile_program(["service/service.h", "sql/database.h", "sql/json.h", "events/publish.h"],
                                 "using namespace skerry;\n" + own)
        self.assertEqual(result.returncode, 0, result.stderr)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
