# SPDX-License-Identifier: Apache-2.0
"""Builds projects that a released `skerry new` wrote against today's package: builds_test.py BUILD CXX SUITE."""

import os
import shutil
import sys
import unittest

import new_test
from released import FOURTH, HERE, THIRD
from running import SKIPPED


class FourthProject(new_test.Projects):
    """Of each release, only the project with events is kept."""

    RELEASE = FOURTH
    test_grpc_answers = test_http_answers_and_follows_an_edit = None

    @classmethod
    def create(cls, kind: str) -> None:
        shutil.copytree(HERE / cls.RELEASE / f"new/my-{kind}", cls.folder / f"my-{kind}")

    @classmethod
    def create_and_build(cls, kind: str) -> None:
        if kind == "events":
            super().create_and_build(kind)


class ThirdProject(FourthProject):
    RELEASE = THIRD

    def test_the_kept_faults_are_played_before_the_seeds(self) -> None:
        self.assertIn("6 runs passed", self.command(self.folder / "my-events", "skerry", "simulate", "--seeds", "1"))


if __name__ == "__main__":
    if not os.environ.get("SKERRY_COMPAT_BUILDS"):
        print("these builds take minutes; run ./dev conformance compat, or set SKERRY_COMPAT_BUILDS=1")
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=2)
