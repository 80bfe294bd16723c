# SPDX-License-Identifier: Apache-2.0
"""Projects that fetch the last commit of this clone and compile the library themselves, with clang and with GCC."""

import shutil
import unittest

import roots
from check_single_file import PROGRAMS
from programs import WITH_CMAKE, assert_catches_xapians_exception, assert_new_project_works
from roots import ROOT, run


class GitUrl(unittest.TestCase):
    def check(self, suite, shell):
        with roots.bare(suite) as root:
            root.shared[ROOT] = "/source"
            root.install(*root.run("/source/dev", "packages", "build").split(), "libxapian-dev", "python3")
            root.add_cmake()
            root.add_gcc()
            shutil.copy(PROGRAMS / "skerry", root.path / "usr/bin")
            root.run("git", "config", "--global", "safe.directory", "*")
            commit = run("git", "rev-parse", "HEAD", cwd=ROOT).strip()
            assert_new_project_works(root, f"{shell} cd /tmp;", f"--git-url file:///source --git-tag {commit}",
                                     preset="debug")
            fetch = ("include(FetchContent)\nFetchContent_Declare(skerry GIT_REPOSITORY file:///source "
                     f"GIT_TAG {commit} OVERRIDE_FIND_PACKAGE)\n")
            (root.path / "opt/fetch.cmake").write_text(fetch)
            build = f"sed -i '/^project/r /opt/fetch.cmake' CMakeLists.txt; {WITH_CMAKE}"
            assert_catches_xapians_exception(root, shell, build)

    def test_gcc_on_debian_12(self):
        self.check("bookworm", "export CXX=g++;")

    def test_clang_on_debian_13(self):
        self.check("trixie", "export CMAKE_TOOLCHAIN_FILE=/source/cmake/clang.cmake;")
