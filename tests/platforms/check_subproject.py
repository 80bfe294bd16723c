# SPDX-License-Identifier: Apache-2.0
"""Builds and runs a service with Skerry's sources inside its own build. tests/install checks that nothing leaks in."""

import shutil
import sys
import tempfile
import unittest
from pathlib import Path

from check_single_file import PROGRAMS
from programs import assert_greets
from roots import ROOT, run

sys.path.append(str(ROOT / "tests/install"))
import outside_project  # noqa: E402


class Subproject(unittest.TestCase):
    def test_fetch_content_and_add_subdirectory(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            source, build = Path(folder, "consumer"), Path(folder, "build")
            # Both ways use the same paths, so the second one finds its objects in ccache.
            fetched = build / "_deps/skerry"
            ways = (outside_project.fetch_content(f"file://{ROOT}", run("git", "rev-parse", "HEAD", cwd=ROOT).strip()),
                    f"add_subdirectory({fetched}-src {fetched}-build)")
            for way in ways:
                outside_project.write(source, way)
                if way.startswith("add_subdirectory"):
                    run("git", "clone", ROOT, f"{fetched}-src")
                run("cmake", "-S", source, "-B", build, "-G", "Ninja", "-DCMAKE_CXX_COMPILER=g++")
                run("ninja", "-C", build, "-j2", "greeter_proto_contract")
                run("ninja", "-C", build, "-j2")
                assert_greets(PROGRAMS / "skerry", build / "greeter")
                shutil.rmtree(source)
                shutil.rmtree(build)
