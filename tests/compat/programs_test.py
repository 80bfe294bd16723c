# SPDX-License-Identifier: Apache-2.0
"""Builds the programs of 9174211 against today's installed package and runs them: programs_test.py BUILD CXX."""

import hashlib
import re
import sys
import tempfile
import unittest
from pathlib import Path

import books
import on_events
import running
from released import FIRST, SECOND, THIRD, Programs, run

SHA256 = {FIRST: "bb2fd593f706d76f0201953565ae68d5db74aae63236491679b186599c0641b5",
          SECOND: "d7af9787d7ef0eb2753361912bc837a095175defd3f3550f4a372d7c5ced5425",
          THIRD: "434f0ddcac7613c0280e5477b99de6a89448a7d60e828934689b8bf49864517d"}
SKERRY_BUILD, COMPILER = Path(sys.argv[1]).resolve(), sys.argv[2]
PROGRAMS = Programs(FIRST, SKERRY_BUILD / "tests/compat")
PREFIX, BUILD = PROGRAMS.prefix, PROGRAMS.build


class Checksum(unittest.TestCase):
    def test_the_released_sources_are_unchanged(self) -> None:
        for release, expected in SHA256.items():
            digest = hashlib.sha256()
            for path in sorted(filter(Path.is_file, release.rglob("*"))):
                digest.update(bytes(path.relative_to(release)) + path.read_bytes())
            self.assertEqual(digest.hexdigest(), expected, f"restore {release} and fix the library instead")


class ReleasedPrograms(on_events.WithShop):
    @classmethod
    def setUpClass(cls) -> None:
        PROGRAMS.configure(SKERRY_BUILD, COMPILER)
        PROGRAMS.compile("greeter_proto_contract")
        PROGRAMS.compile()

    @classmethod
    def tearDownClass(cls) -> None:
        """Each test stops its own shop."""

    def start_shop(self, mode: str) -> None:
        text = (FIRST / "examples/shop/skerry.yaml").read_text()
        project = PROGRAMS.project(text.replace("mode: sync", f"mode: {mode}"))
        self.shop = self.enterContext(running.Running(project, PREFIX / "bin"))

    def test_the_guide_samples_and_hello_pass_their_tests(self) -> None:
        self.assertNotIn("Skipped", PROGRAMS.run_tests())

    def test_the_headers_of_the_later_releases_are_installed(self) -> None:
        includes = "".join((release / "public_headers.cc").read_text() for release in (SECOND, THIRD))
        headers = re.findall(r'#include "(.+)"', includes)
        self.assertEqual([header for header in headers if not (PREFIX / "include" / header).is_file()], [])

    def test_the_outside_consumer_runs(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual(run(BUILD / "bin/consumer", folder / "test.db"), '{"text":"hello","times":3}\n')
        self.assertIn("--listen", run(BUILD / "bin/greeter", "--help"))

    def test_the_shop_completes_an_order_by_calls(self) -> None:
        self.start_shop("sync")
        response = self.order()
        self.assertEqual((response.status, response.json["status"]), (201, "completed"))
        books.wait_until_they_add_up(self.shop.data)

    def test_the_shop_completes_an_order_by_events(self) -> None:
        self.start_shop("events")
        on_events.wait_for_copies(self.shop)
        self.end_of(self.accept(), "completed")
        books.wait_until_they_add_up(self.shop.data)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
