# SPDX-License-Identifier: Apache-2.0
"""The generators of the reference find what they should, and the check of their pages can fail."""

import contextlib
import io
import unittest
from unittest import mock

import reference  # First, because it makes tests/tidy importable.
import command_pages
import key_page
import library
import metric_page
from tree import File, Tree


class MetricTest(unittest.TestCase):
    def found(self, code: str) -> list[tuple[str, str, str]]:
        return list(metric_page.metrics_in(File("skerry/a/b.cc", code)))

    def test_a_registration_is_found_and_a_query_is_not(self) -> None:
        code = 'm.counters(\n  "a_total", "Things "\n  "done", {"some_label", "b"}); rate("b_total", "job");'
        self.assertEqual(self.found(code), [("a_total", "counter", "Things done")])

    def test_a_help_text_that_cannot_be_read_is_an_error(self) -> None:
        with self.assertRaisesRegex(SystemExit, "a_bytes"):
            self.found('m.gauge("a_bytes", help, {{"label", value}});')


class SharedOptionTest(unittest.TestCase):
    def test_an_option_is_shared_only_where_it_has_the_same_words(self) -> None:
        def command(*options: str) -> str:
            return command_pages.block("Usage: a\n\nOptions:\n" + "".join(options))

        data, own = "  --data TEXT\n        Where\n", "  --data TEXT  Elsewhere\n"
        shared, *commands = command_pages.with_shared_options([command(data)] * 4 + [command(own)])
        self.assertIn(data, shared)
        self.assertEqual(commands, ["```text\nUsage: a\n\nShared: --data\n```\n"] * 4 + [command(own)])


class KeyTest(unittest.TestCase):
    def page(self, description: str) -> str:
        item = {"properties": {"for": {"title": "duration", "description": description, "default": "1s", "anyOf": []}}}
        items = {"title": "list", "description": "B.", "anyOf": [{"items": {"anyOf": [{"$ref": "#/definitions/i"}]}}]}
        with mock.patch.object(key_page, "GUIDES", {"": "a.md"}):
            return key_page.page({"properties": {"items": items}, "definitions": {"i": item}},
                                 Tree({"docs/a.md": "# A"}))

    def test_nested_keys_are_listed(self) -> None:
        section = self.page("A.").partition("## `items[]`")[2]
        self.assertIn("| `for` | duration | `1s` | A. |", section)

    def test_a_key_without_a_description_is_an_error(self) -> None:
        with self.assertRaisesRegex(SystemExit, r"items\[\].for has no description"):
            self.page("")


class PageTest(unittest.TestCase):
    def test_a_description_that_wraps_is_not_a_subcommand(self) -> None:
        text = "Options:\n  --a\n\nSubcommands:\n  critical-path\n                    shows it\n  list   Lists\n\n"
        self.assertEqual(command_pages.subcommands(text), ["critical-path", "list"])

    def test_a_stale_page_fails_the_check(self) -> None:
        with (mock.patch.object(reference, "pages", return_value={"docs/reference/metrics.md": "new\n"}),
              contextlib.redirect_stdout(io.StringIO()) as output):
            self.assertEqual(reference.main("check", []), 1)
        self.assertIn("run ./dev docs reference", output.getvalue())

    def test_doxygen_gets_the_opening_comment_and_its_sample(self) -> None:
        header = "// SPDX\n//\n// A<T> is `B<T>`.\n//\n//   A<int> a;\n#pragma once\n"
        self.assertIn("/// A\\<T\\> is `B<T>`.\n///\n/// @code\n///   A<int> a;\n/// @endcode\n",
                      library.for_doxygen(header))


if __name__ == "__main__":
    unittest.main()
