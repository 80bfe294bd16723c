# SPDX-License-Identifier: Apache-2.0
"""The static libraries' sources come from a mirror that may lack the installed version, SQLite is fixed, and a
program with them works beside a shared library."""

import contextlib
import io
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(ROOT / "packaging"))
import static_libraries  # noqa: E402


class DownloadTest(unittest.TestCase):
    def download(self, name, installed, listed, present):
        def apt(*words, cwd=None):
            if "madison" in words:
                return "".join(f"{name} | {version} | http://mirror/debian stable/main Sources\n" for version in listed)
            if "source" in words and words[-1].split("=")[1] not in present:
                raise SystemExit("404 Not Found")
            return ""

        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.multiple(static_libraries, run=apt, debian_repositories=list))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        return static_libraries.Sources(folder).download(name, installed, folder)

    def test_the_installed_version_comes_first(self):
        both = ["9.1.0-3", "9.1.0-2"]
        self.assertEqual(self.download("fmtlib", "9.1.0-2", both, both), "9.1.0-2")
        self.assertEqual(self.output.getvalue(), "")

    def test_only_another_debian_revision_may_stand_in_and_with_a_warning(self):
        listed = ["10.1.1-1", "9.1.0-3", "9.1.0-2"]
        self.assertEqual(self.download("fmtlib", "9.1.0-2", listed, ["10.1.1-1", "9.1.0-3"]), "9.1.0-3")
        self.assertIn("warning", self.output.getvalue())
        with self.assertRaisesRegex(SystemExit, "no source that fits the installed fmtlib 9.1.0-2"):
            self.download("fmtlib", "9.1.0-2", listed, ["10.1.1-1"])


class SqliteTest(unittest.TestCase):
    def configure(self, version):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("sqlite3", "fmt", "pq", "pgcommon_shlib", "pgport_shlib", "ssl"):
            (folder / f"lib{name}.a").write_text(f"!<arch>\n\0{version}\0")
        (folder / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(demo NONE)\nadd_library(fmt::fmt INTERFACE IMPORTED)\n"
            f'add_library(OpenSSL::SSL INTERFACE IMPORTED)\ninclude("{ROOT}/cmake/static_linking.cmake")\n')
        return subprocess.run(["cmake", "-GNinja", "-B", "out", f"-DSKERRY_STATIC_LIBRARIES={folder}"], cwd=folder,
                              capture_output=True, text=True)

    def test_the_static_build_accepts_the_pinned_version(self):
        done = self.configure(static_libraries.PINS["sqlite3"].version)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_static_build_refuses_an_unfixed_or_unknown_version(self):
        for version in ("3.40.1", "3.51.2", ""):
            self.assertIn(f"has SQLite '{version}'", self.configure(version).stderr)


class SharedLibraryTest(unittest.TestCase):
    PACKAGE = """find_package(ZLIB REQUIRED)
find_package(OpenSSL REQUIRED)
foreach(name fmt::fmt skerry::base PkgConfig::zstd)
  add_library(${name} INTERFACE IMPORTED)
endforeach()
target_link_libraries(skerry::base INTERFACE fmt::fmt)
set(SKERRY_STATIC_LIBRARIES ${CMAKE_CURRENT_LIST_DIR})
"""

    def test_exceptions_pass_and_c_libraries_stay_apart(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        static_libraries.add_runtime(folder)
        for name in ("fmt", "pq", "pgcommon_shlib", "pgport_shlib"):
            (folder / f"lib{name}.a").write_text("!<arch>\n")
        (folder / "libsqlite3.a").write_text(static_libraries.PINS["sqlite3"].version)
        (folder / "skerryConfig.cmake").write_text(f'{self.PACKAGE}include("{ROOT}/cmake/static_linking.cmake")\n')
        for linker in ("BFD", "MOLD"):
            static_libraries.run("cmake", "-GNinja", "-S", ROOT / "tests/install/shared_library", "-B", folder / "out",
                                 f"-Dskerry_DIR={folder}", "-DCMAKE_CXX_COMPILER=g++", f"-DCMAKE_LINKER_TYPE={linker}")
            static_libraries.run("ninja", "-C", folder / "out")
            static_libraries.run("ctest", "--test-dir", folder / "out", "--no-tests=error")


if __name__ == "__main__":
    unittest.main()
