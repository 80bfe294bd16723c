# SPDX-License-Identifier: Apache-2.0
"""From the archive to a service that answers, for a user without root on a system without a compiler."""

import shutil
import unittest

import programs
import roots
from programs import CONSUMER, assert_new_project_works, beyond_glibc
from roots import ROOT

USER = "1000:1000"
AT_HOME = "export HOME=/home/user; cd; "
WITH_KIT = AT_HOME + "source kit/activate; "
LINKERS = ("CXX=g++ cmake -DCMAKE_LINKER_TYPE=MOLD", "CXX=clang++ cmake -DCMAKE_LINKER_TYPE=LLD")
FINDS_LIBRARIES = """cmake_minimum_required(VERSION 4.4)
project(finds CXX)
if(TOO_EARLY)
  add_library(fmt::fmt INTERFACE IMPORTED)
  target_include_directories(fmt::fmt INTERFACE /tmp)
endif()
find_package(skerry CONFIG REQUIRED)
find_package(fmt 9 REQUIRED)
foreach(name Boost CLI11 GTest OpenSSL Protobuf simdjson yaml-cpp of_the_system)
  find_package(${name} REQUIRED)
endforeach()
find_library(MATH m REQUIRED)
find_library(UV uv)
if(UV OR NOT MATH MATCHES "/toolchain/")
  message(FATAL_ERROR "found ${UV} and ${MATH}")
endif()
find_program(TAR tar REQUIRED)
foreach(name BZip2 CURL c-ares)
  find_package(${name} QUIET)
  if(${name}_FOUND)
    message(FATAL_ERROR "${name} is of the toolchain's programs")
  endif()
endforeach()
"""
USES_TOOLS = """cmake_minimum_required(VERSION 4.4)
project(tools CXX)
find_package(skerry CONFIG REQUIRED)
set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
file(WRITE faulty.cc "int faulty() { int* p = new int; delete p; return *p; }")
file(WRITE main.cc "int faulty(); int main() { return faulty(); }")
add_library(faulty STATIC faulty.cc)
add_executable(main main.cc)
target_link_libraries(main faulty skerry::base)
"""


class Kit(unittest.TestCase):
    def check_module_scanning_lto_and_sanitizer_reports(self, root: roots.Root, cmake: str) -> None:
        (root.path / "tmp/tools.cmake").write_text(USES_TOOLS, encoding="utf-8")
        root.run("bash", "-ec", WITH_KIT + "rm -rf tools; mkdir tools; cd tools; cp /tmp/tools.cmake CMakeLists.txt;"
                 f"CXXFLAGS='-g -fsanitize=address' {cmake} -B build; ninja -C build -j1", user=USER)
        report = root.run("bash", "-ec", WITH_KIT + "! tools/build/main 2>&1", user=USER)
        self.assertRegex(report, r"in faulty\(\) \S*faulty.cc:1")

    def check_that_projects_find_the_libraries_of_the_kit(self, root: roots.Root) -> None:
        """As in an editor: without `activate`, through a link, and with another GoogleTest on PATH."""
        project = root.path / "tmp/finds"
        project.mkdir()
        (project / "CMakeLists.txt").write_text(FINDS_LIBRARIES, encoding="utf-8")
        (project / "GTestConfig.cmake").write_text("message(FATAL_ERROR foreign)", encoding="utf-8")
        root.run("install", "-D", "/dev/null", "/usr/lib/cmake/of_the_system/of_the_system-config.cmake")
        script = AT_HOME + ("ln -sfn kit link; PATH=/tmp/finds:~/link/bin:~/link/toolchain/bin:$PATH CXX=g++ "
                            "cmake -G Ninja -S /tmp/finds -B finds")
        root.run("bash", "-ec", script, user=USER)
        with self.assertRaisesRegex(AssertionError, r"call find_package\(skerry\) first"):
            root.run("bash", "-ec", script + " -DTOO_EARLY=ON", user=USER)

    def check_shared_libraries(self, root: roots.Root) -> None:
        shutil.copytree(ROOT / "tests/install/shared_library", root.path / "tmp/shared_library")
        for cmake in LINKERS:
            root.run("bash", "-ec", WITH_KIT + f"rm -rf shared; {cmake} -S /tmp/shared_library -B shared;"
                     "ninja -C shared; ctest --test-dir shared --no-tests=error", user=USER)
        root.install("libxapian-dev", "make", "pkg-config")
        for compiler, build in (("g++", programs.WITH_CMAKE), ("clang++", programs.WITH_CMAKE),
                                ("g++", programs.WITH_MAKE)):
            programs.assert_catches_xapians_exception(root, f"{WITH_KIT}export CXX={compiler};", build, user=USER)

    def test_a_new_service_answers_through_the_gateway_and_runs_on_glibc_2_28(self) -> None:
        with roots.with_micromamba("trixie") as root:
            (archive,) = ROOT.glob("build/package/*.tar.gz")
            shutil.copy(archive, root.path / "tmp/skerry.tar.gz")
            # skerry-toolchain tells from this file that the archive was unpacked to its end.
            self.assertRegex(roots.run("tar", "tf", archive).split()[-1], "/share/skerry/skerry_gdb.py$")
            root.run("bash", "-ec", AT_HOME + "mkdir kit; tar xf /tmp/skerry.tar.gz -C kit --strip-components=1;"
                     "kit/bin/skerry-toolchain", user=USER)
            assert_new_project_works(root, WITH_KIT, user=USER)
            self.check_that_projects_find_the_libraries_of_the_kit(root)
            for cmake in LINKERS:
                self.check_module_scanning_lto_and_sanitizer_reports(root, cmake)
            self.check_shared_libraries(root)

            # This project has a .proto file and a database, and uses the default linker.
            shutil.copytree(CONSUMER, root.path / "tmp/consumer")
            root.run("bash", "-ec", WITH_KIT + "cp -r /tmp/consumer .; cd consumer; cmake -B build;"
                     "ninja -C build greeter_proto_contract; ninja -C build -j2", user=USER)
            with roots.old_glibc() as old:
                for program in ("demo/build/debug/demo", "consumer/build/greeter"):
                    shutil.copy(root.path / "home/user" / program, old.path / "service")
                    self.assertEqual(beyond_glibc(old.path / "service"), [])
                    self.assertIn("--listen", old.run("/service", "--help"))
