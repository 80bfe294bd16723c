# SPDX-License-Identifier: Apache-2.0
"""What `./dev test NAME` builds, asked of this repository in a build directory in which nothing has been built."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()


class NeedsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.build = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run(["cmake", "--preset", "release", "-B", cls.build], cwd=ROOT, check=True, stdout=subprocess.PIPE)

    def needs(self, regex: str, status: int = 0) -> list[str]:
        done = subprocess.run([sys.executable, "-B", ROOT / ".ci/check", "needs", self.build, regex],
                              capture_output=True, text=True)
        self.errors = done.stderr
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout.split()

    def plan(self, targets: list[str]) -> str:
        return subprocess.check_output(["ninja", "-C", self.build, "-n", *targets], text=True)

    def test_a_unit_test_builds_its_program_and_no_module_above_it(self) -> None:
        self.assertEqual(self.needs(r"\.Task\."), ["async_test"])
        plan = self.plan(["async_test"])
        self.assertIn("skerry/async/", plan)
        self.assertNotIn("skerry/http/", plan)

    def test_accepts_alternatives_and_parameterized_names(self) -> None:
        self.assertEqual(self.needs(r"\.Task\.|\.Wal\."), ["async_test", "disk_test"])
        self.assertEqual(self.needs("http_test.Seeds/HpackTableModel..*/3"), ["http_test"])

    def test_a_script_needs_the_programs_that_it_is_given_or_declares(self) -> None:
        self.assertEqual(self.needs("hello.hello_test"), ["hello"])
        self.assertEqual(self.needs("^fuzz.json$"), ["json_fuzzer"])
        self.assertEqual(self.needs("e2e.path_test"), ["e2e_programs", "page"])
        self.assertEqual(self.needs("install.install_test"), ["skerry_installable"])
        self.assertEqual(self.needs("^tidy"), [])

    def test_every_need_is_a_target(self) -> None:
        self.assertIn("bin/skerry\n", self.plan([need for need in self.needs(".") if need != "page"]))

    def test_an_unknown_name_or_invalid_expression_fails_before_building(self) -> None:
        self.needs("NoSuchSuite", status=1)
        self.assertIn("no test matches NoSuchSuite", self.errors)
        self.needs("*Task", status=1)
        self.assertIn("invalid regular expression", self.errors)


if __name__ == "__main__":
    unittest.main()
