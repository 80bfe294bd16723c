# SPDX-License-Identifier: Apache-2.0
"""Builds released programs against today's package and runs them: builds_test.py BUILD CXX POSTGRES_BIN SUITE."""

import os
import shutil
import sys
import unittest
from pathlib import Path

import new_test
from released import SECOND, THIRD, Programs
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


class ThirdHeaders(unittest.TestCase):
    def test_the_headers_their_samples_and_a_service_compile(self) -> None:
        programs = Programs(THIRD, SKERRY_BUILD / "tests/conformance/compat" / THIRD.name)
        programs.configure(SKERRY_BUILD, COMPILER)
        programs.compile("header_samples", "compat-desk")


class ThirdProject(new_test.Projects):
    """Of this release, only the project with events is kept."""

    test_grpc_answers = test_http_answers_and_follows_an_edit = None

    @classmethod
    def create(cls, kind: str) -> None:
        shutil.copytree(THIRD / f"new/my-{kind}", cls.folder / f"my-{kind}")

    @classmethod
    def create_and_build(cls, kind: str) -> None:
        if kind == "events":
            super().create_and_build(kind)

    def test_the_kept_faults_are_played_before_the_seeds(self) -> None:
        self.assertIn("6 runs passed", self.command(self.folder / "my-events", "skerry", "simulate", "--seeds", "1"))


if __name__ == "__main__":
    if not os.environ.get("SKERRY_COMPAT_BUILDS"):
        print("these builds take minutes; run ./dev conformance compat, or set SKERRY_COMPAT_BUILDS=1")
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2)
