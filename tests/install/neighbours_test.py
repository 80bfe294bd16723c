# SPDX-License-Identifier: Apache-2.0
"""The installed library beside a shared library of the system, with each compiler and build system."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import cheap_builds
import search_service

BUILD = sys.argv[1]


class NeighboursTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        prefix = cls.folder / "prefix"
        subprocess.run(["cmake", "--install", BUILD, "--prefix", prefix], stdout=subprocess.DEVNULL, check=True)
        (cls.clang,) = prefix.rglob("clang.cmake")
        (pc_file,) = prefix.rglob("skerry.pc")
        cls.enterClassContext(mock.patch.dict(
            os.environ, cheap_builds.environment(cls.folder), CXX="g++", CMAKE_GENERATOR="Ninja",
            CMAKE_PREFIX_PATH=f"{prefix}:{os.environ.get('CMAKE_PREFIX_PATH', '')}",
            PKG_CONFIG_PATH=str(pc_file.parent)))

    def setUp(self):
        self.source = Path(shutil.copytree(search_service.PROJECT, self.folder / self.id()))

    def shell(self, script, succeeds=True):
        done = subprocess.run(["sh", "-ec", script], cwd=self.source, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def check(self, script, program="build/search"):
        self.shell(script)
        search_service.assert_answers([str(self.source / program)], str(self.source / "data"))

    def test_gcc(self):
        self.check("cmake -B build; ninja -C build")

    def test_clang(self):
        self.check(f"cmake -B build --toolchain {self.clang}; ninja -C build")

    def test_make(self):
        self.check("make", "search")

    def test_meson(self):
        self.check("meson setup --buildtype=plain build; ninja -C build")

    def test_another_standard_library_is_refused_with_the_reason(self):
        # All that the check reads of a libstdc++ 15.
        (self.source / "old").mkdir()
        (self.source / "old/version").write_text("#define _GLIBCXX_RELEASE 15\n#define _GLIBCXX_USE_CXX11_ABI 1\n")
        for flags, library in ((f"-I{self.source}/old", r"libstdc\+\+ 15"), ("-D_GLIBCXX_DEBUG", ".* _GLIBCXX_DEBUG"),
                               ("-D_GLIBCXX_USE_CXX11_ABI=0", ".* _GLIBCXX_USE_CXX11_ABI=0")):
            with self.subTest(flags):
                self.assertRegex(self.shell(f"cmake -B build -DCMAKE_CXX_FLAGS={flags}", succeeds=False),
                                 rf"built with libstdc\+\+ \d+, but \S+ uses {library}\. .* would crash")
        self.shell("cmake -B build -DCMAKE_CXX_FLAGS=")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
