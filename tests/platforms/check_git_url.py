# SPDX-License-Identifier: Apache-2.0
"""A new project that fetches the last commit of this clone and compiles the library itself, with clang and with GCC."""

import shutil
import unittest

import roots
from check_single_file import PROGRAMS
from programs import assert_new_project_works
from roots import ROOT, run


class GitUrl(unittest.TestCase):
    def check(self, suite, compiler):
        with roots.bare(suite) as root:
            root.shared[ROOT] = "/source"
            root.install(*root.run("/source/dev", "packages", "build").split(), "git", "g++", "python3")
            root.add_cmake()
            root.add_gcc()
            shutil.copy(PROGRAMS / "skerry", root.path / "usr/bin")
            root.run("git", "config", "--global", "safe.directory", "*")
            commit = run("git", "rev-parse", "HEAD", cwd=ROOT).strip()
            assert_new_project_works(root, f"export CXX={compiler}; cd /tmp;",
                                     f"--git-url file:///source --git-tag {commit}", preset="debug")

    def test_clang_on_debian_12(self):
        self.check("bookworm", "clang++-19")

    def test_gcc_on_debian_13(self):
        self.check("trixie", "g++-16")
