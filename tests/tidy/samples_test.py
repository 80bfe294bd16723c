# SPDX-License-Identifier: Apache-2.0
import unittest

import samples
from tree import Tree

HEADER = """// Sends requests; see below.
//
//   Client client("http://a");  // one per process
//   co_await client.get(path);
//
//   name     meaning; more
"""


def lines_with_problems(compiled: str, header: str = "skerry/http/client.h") -> list[int]:
    tree = Tree({header: HEADER, "skerry/http/header_samples.cc": compiled})
    return [problem.line for problem in samples.check_header_samples(tree)]


class HeaderSamplesTest(unittest.TestCase):
    def test_accepts_a_copy_with_another_layout(self) -> None:
        self.assertEqual(lines_with_problems('f() { Client client(\n"http://a"); co_await client.get(path); }'), [])

    def test_rejects_a_missing_changed_or_commented_out_copy(self) -> None:
        for compiled in ("", 'Client client("http://b"); co_await client.get(path);',
                         'NewClient client("http://a"); co_await client.get(path);',
                         '// Client client("http://a"); co_await client.get(path);'):
            self.assertEqual(lines_with_problems(compiled), [3], compiled)

    def test_ignores_headers_that_are_not_public(self) -> None:
        self.assertEqual(lines_with_problems("", "skerry/http/client/pool.h"), [])


if __name__ == "__main__":
    unittest.main()
