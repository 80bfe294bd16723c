# SPDX-License-Identifier: Apache-2.0
"""What another project sees when it configures with Skerry's sources, or without what Skerry needs."""

import hashlib
import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import outside_project

BUILD, COMPILER = sys.argv[1:3]
ROOT = Path(__file__).resolve().parents[2]


class ConfigureTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.build = self.folder / "build"

    def configure(self, source: Path, *options: str, succeeds: bool = True) -> str:
        command = ["cmake", "-S", source, "-B", self.build, "-GNinja", f"-DCMAKE_CXX_COMPILER={COMPILER}", *options]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_as_a_subproject_it_adds_no_tests_options_or_install_rules(self) -> None:
        outside_project.write(self.folder / "consumer", f"enable_testing()\nadd_subdirectory({ROOT} skerry)")
        self.configure(self.folder / "consumer", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON")
        entries = json.loads((self.build / "compile_commands.json").read_text())
        own = next(entry["command"] for entry in entries if entry["file"].endswith("consumer/main.cc"))
        self.assertNotRegex(own, r" -(W|f)\w")
        self.assertIn(f"-isystem {ROOT} ", own)
        self.assertEqual([entry["file"] for entry in entries
                          if "-Werror" in entry["command"] and "/greeter.dir/" not in entry["command"]], [])
        self.assertIn("Total Tests: 0", subprocess.check_output(["ctest", "-N"], cwd=self.build, text=True))
        self.assertNotIn("file(INSTALL", (self.build / "skerry/cmake_install.cmake").read_text())
        everything = subprocess.check_output(["ninja", "-t", "commands", "all"], cwd=self.build, text=True)
        self.assertIn("libskerry_service.a", everything)
        self.assertNotIn("libskerry_platform", everything)

    def test_missing_packages_are_named_in_one_line(self) -> None:
        hidden = ("-DCMAKE_DISABLE_FIND_PACKAGE_fmt=ON", "-DCMAKE_DISABLE_FIND_PACKAGE_SQLite3=ON")
        self.assertIn("apt-get install libfmt-dev libsqlite3-dev\n", self.configure(ROOT, *hidden, succeeds=False))

    def test_only_the_tests_need_python_and_the_message_says_so(self) -> None:
        hidden = "-DCMAKE_DISABLE_FIND_PACKAGE_Python3=ON"
        (advice,) = re.findall("need Python 3.14; .* configure with (.+)", self.configure(ROOT, hidden, succeeds=False))
        self.configure(ROOT, hidden, *advice.split())

    def test_an_old_compiler_is_refused_with_what_to_install(self) -> None:
        script = self.folder / "check.cmake"
        script.write_text(f"include({ROOT}/cmake/compiler_check.cmake)\nmessage(${{skerry_problem}}.)")
        for name, version, is_refused in (("GNU", 15, True), ("GNU", 16, False), ("Clang", 21, True),
                                          ("Clang", 22, False)):
            compiler = (f"-DCMAKE_CXX_COMPILER_ID={name}", f"-DCMAKE_CXX_COMPILER_VERSION={version}")
            done = subprocess.run(["cmake", *compiler, "-P", script], capture_output=True, text=True, check=True)
            self.assertEqual("GCC 16 or clang 22" in done.stderr, is_refused, done.stderr)

    def test_an_old_cmake_is_refused_with_what_to_install(self) -> None:
        shutil.copytree(ROOT / "cmake", self.folder / "package")
        package = shutil.copy(Path(BUILD, "package/skerryConfig.cmake"), self.folder / "package")
        script = self.folder / "old.cmake"
        template = ROOT / "platform/scaffold/templates/common/CMakeLists.txt.in"
        for file in (ROOT / "CMakeLists.txt", template, package):
            script.write_text(f"set(CMAKE_VERSION 4.3.2)\ninclude({file})\n"
                              'message("${skerry_NOT_FOUND_MESSAGE}")')
            done = subprocess.run(["cmake", "-P", script], capture_output=True, text=True, check=False)
            self.assertIn("this is 4.3.2; pip install cmake", done.stderr, file)

    def test_a_static_package_refuses_the_headers_of_another_version(self) -> None:
        shutil.copytree(ROOT / "cmake", self.folder / "package")
        text = Path(BUILD, "package/skerryConfig.cmake").read_text().replace("if(FALSE", "if(TRUE")
        (self.folder / "package/skerryConfig.cmake").write_text(re.sub(r'"fmt [\d.]+', '"fmt 1.0', text))
        (self.folder / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(user CXX)\nfind_package(skerry CONFIG REQUIRED)\n")
        output = self.configure(self.folder, f"-Dskerry_DIR={self.folder}/package", succeeds=False)
        self.assertRegex(output, "needs fmt 1.0, .* but CMake found fmt")

    def test_a_change_to_a_precompiled_header_renews_the_sum_that_ccache_reads(self) -> None:
        self.configure(ROOT, f"--toolchain={ROOT}/cmake/clang.cmake", "-DCMAKE_CXX_COMPILER=clang++-22",
                       "-DSKERRY_UNITY_BUILD=ON", "-DSKERRY_BUILD_TESTS=OFF")
        header = ROOT / "skerry/base/error.h"
        sums = (self.build / "CMakeFiles/skerry_network_pch.dir/cmake_pch.hxx.pch.sum").read_text()
        self.assertIn(hashlib.sha256(header.read_bytes()).hexdigest(), sums)
        inputs = subprocess.check_output(["ninja", "-t", "query", "build.ninja"], cwd=self.build, text=True)
        self.assertIn(str(header), inputs)

    def test_an_optional_find_package_survives_a_missing_dependency(self) -> None:
        shutil.copytree(ROOT / "cmake", self.folder / "package")
        shutil.copy(Path(BUILD, "package/skerryConfig.cmake"), self.folder / "package")
        (self.folder / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(optional CXX)\nfind_package(skerry CONFIG)\n"
            'message("found: ${skerry_FOUND}")\n')
        output = self.configure(self.folder, f"-Dskerry_DIR={self.folder}/package",
                                "-DCMAKE_DISABLE_FIND_PACKAGE_fmt=ON", "-DCMAKE_DISABLE_FIND_PACKAGE_ZLIB=ON")
        self.assertIn("found: 0", output)
        self.assertIn("apt-get install libfmt-dev zlib1g-dev", output)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
