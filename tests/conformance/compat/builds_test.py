# SPDX-License-Identifier: Apache-2.0
"""Builds the programs of 13b4c32 against today's package and runs them: builds_test.py BUILD CXX POSTGRES_BIN SUITE."""

import os
import shutil
import sys
import unittest
from pathlib import Path

import new_test
from released import SECOND, Programs
from running import SKIPPED, Running, wait_until

SKERRY_BUILD, COMPILER, POSTGRES_BIN = Path(sys.argv[1]).resolve(), sys.argv[2], sys.argv[3]
PROGRAMS = Programs(SECOND, SKERRY_BUILD / "tests/conformance/compat")


class GuidesAndExamples(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        PROGRAMS.configure(SKERRY_BUILD, COMPILER, f"-DSKERRY_POSTGRES_BIN={POSTGRES_BIN}")
        PROGRAMS.compile()

    def test_the_guide_samples_and_the_examples_pass_their_tests(self) -> None:
        self.assertNotIn("Skipped", PROGRAMS.run_tests())

    def test_the_services_of_the_tutorial_work_together(self) -> None:
        project = PROGRAMS.project((SECOND / "examples/mailer/skerry.yaml").read_text())
        with Running(project, PROGRAMS.prefix / "bin") as dev:
            todo = dev.request("POST", "/todos", {"owner": "Ada", "title": "buy milk"}).json
            self.assertEqual(dev.request("POST", f"/todos/{todo['id']}/complete").status, 204)
            wait_until("the mail", lambda: b"buy milk" in dev.request("GET", "/mails").body)


class NewProjects(new_test.Projects):
    @classmethod
    def create(cls, kind: str) -> None:
        shutil.copytree(SECOND / f"new/my-{kind}", cls.folder / f"my-{kind}")


if __name__ == "__main__":
    if not os.environ.get("SKERRY_COMPAT_BUILDS"):
        print("these builds take minutes; run ./dev conformance compat, or set SKERRY_COMPAT_BUILDS=1")
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
