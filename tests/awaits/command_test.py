# SPDX-License-Identifier: Apache-2.0
"""How skerry-check-awaits reads code, and how builds run it: command_test.py CHECK GCC."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CHECK, GCC = sys.argv[1:3]
ROOT = Path(__file__).resolve().parents[2]
WRONG = """#include "tests/awaits/effects.h"
inline Coroutine clean_up(bool dry_run) { co_return dry_run ? 0 : co_await task(1); }
"""
REFUSAL = r"wrong\.h:2: error: GCC may run this co_await.*\n.*wrong\.h:2: note: await under an if"
# `base` stands for Skerry. The package is found in a folder that the other targets do not see.
PROJECT = {
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 4.4)
        project(user CXX)
        set(CMAKE_CXX_STANDARD 23)
        set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
        include_directories("{ROOT}")
        add_subdirectory(library)
        add_library(indirect OBJECT user.cc)
        target_link_libraries(indirect PRIVATE direct)
        add_library(unrelated OBJECT user.cc)""",
    "library/CMakeLists.txt": f"""add_library(base INTERFACE IMPORTED)
        include("{ROOT}/cmake/skerry_awaits.cmake")
        _skerry_check_awaits(base ${{CMAKE_SOURCE_DIR}}/check)
        add_library(direct STATIC direct.cc)
        target_link_libraries(direct PRIVATE base)""",
    "library/direct.cc": "",
    "user.cc": '#include "own headers/wrong.h"\n',
    "own headers/wrong.h": WRONG,
}


class FolderTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def run_for(self, code, *command):
        done = subprocess.run(command, cwd=self.folder, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              env=os.environ | {"CCACHE_DIR": str(self.folder / "cache")}, timeout=120, check=False)
        self.assertIn(done.returncode, code, done.stdout)
        return done.stdout


class ReadingTest(FolderTest):
    def faults(self, text):
        self.write({"a.cc": text})
        return [int(line) for line in re.findall(r"a\.cc:(\d+): error", self.run_for({0, 1}, CHECK, "a.cc"))]

    def expect(self, pattern, refused, accepted):
        for code in [*refused, *accepted]:
            self.assertEqual(self.faults("\n" + pattern.replace("CODE", code)), [2] if code in refused else [], code)

    def test_comments_literals_and_templates_hide_nothing_and_add_nothing(self):
        wrong = "use(a && co_await b());"
        self.expect("Task<> f() { CODE }",
                    [f"g(1'000, '\"'); {wrong}", f'g(R"x()")x"); {wrong}', f'g("//"); {wrong}',
                     "use(a ? b : pair<A, B>(1, co_await c()));", "use(a < b && co_await c() > (d));",
                     f"switch (a) {{ case A::b: {wrong} }}", f"g([&]() -> Task<> {{ {wrong} }});",
                     "use(a ? ({ g(); co_await b(); }) : 0);"],
                    [f"/* {wrong} */", f'co_await g("{wrong}");', f'co_await g(R"("; {wrong})");',
                     "for (auto&& [a, b] : co_await g()) h(a);", "Row&& row = co_await g(h());",
                     "co_await g([](Row&& row) { return row.a ? h(row) : 0; });",
                     "if (a) [[likely]] { b = c ? d() : 0; } co_await g();"])

    def test_macros_are_expanded(self):
        macros = "#define AWAIT(x) \\\n co_await (x)\n#define NEED(x, ...) ((x) ? void() : fail(#x, __VA_ARGS__))\n"
        self.assertEqual(self.faults(macros + "Task<> f() {\nuse(a && AWAIT(b()));\nNEED(co_await b(), 1);\n"
                                     "AWAIT(b());\nNEED(a, 1); }"), [5, 6])
        self.write({"a.h": macros, "b.cc": "Task<> f() { use(a && AWAIT(b())); }"})
        self.assertIn("b.cc:1: error", self.run_for({1}, CHECK, "b.cc", "a.h"))

    def test_the_macros_of_the_compilers_own_headers_do_not_count(self):
        # For C, GCC's stddef.h defines unreachable().
        code = "Task<int> f() { co_await g(); std::unreachable(); }"
        self.write({"a.cc": f"#include <stddef.h>\n#ifdef LATER\n{code}\n#endif\n"})
        self.run_for({0}, CHECK, "--", GCC, "-MD", "-c", "a.cc", "-o", "a.o")

    def test_a_dropped_result_is_refused(self):
        self.expect("Task<> f() { CODE }", ["co_await db->save(a).result();", "if (a) co_await save().result();"],
                    ["(void)co_await save().result();", "auto r = co_await save().result();", "co_await save();"])

    def test_a_forgotten_co_return_is_refused(self):
        ends = ["", "if (a) co_return 1;", "while (a) co_return 1;", "for (;;) { if (a) break; }",
                "try { co_return 1; } catch (...) {}", "switch (a) { case 1: co_return 1; default: break; }",
                "g([]() -> Task<int> { co_return 1; });", "if (a) { co_return 1; } else if (b) { co_return 2; }"]
        returns = ["co_return 1;", "if (a) co_return 1; else throw E();", "while (true) { for (;;) break; }",
                   "switch (a) { case 1: co_return 1; case 2: { co_return 2; } }", "std::unreachable();",
                   "do { if (a) co_return 1; } while (true);", "try { co_return 1; } catch (...) { throw; }"]
        for pattern in ("Task<int> A::f(int a) const { co_await g(); CODE }",
                        "auto f = [&](int a) -> skerry::Task<std::vector<int>> { co_await g(); CODE };"):
            self.expect(pattern, ends, returns)
        self.expect("CODE f() { co_await g(); }", [], ["Task<>", "Task<void>"])

    def test_any_text_is_read_to_its_end(self):
        whole = WRONG + '#define A(x) A(x) #x\n/* */ Task<int> f() { do A(R"a(b)a"); while (co_await g<T>()); }'
        texts = [whole[:size] for size in range(len(whole))] + ["co_await " + mark * 100_000 for mark in "({)"]
        self.write({f"{i}.cc": text for i, text in enumerate(texts)})
        self.run_for({1}, CHECK, *(f"{i}.cc" for i in range(len(texts))))

    def test_what_cannot_be_checked_is_an_error(self):
        self.assertIn("cannot read missing.cc: No such file", self.run_for({2}, CHECK, "missing.cc"))
        self.assertIn("cannot run ./missing", self.run_for({2}, CHECK, "--", "./missing"))
        self.assertIn("Usage", self.run_for({2}, CHECK))

    def test_the_repository_has_no_fault(self):
        folders = ("skerry", "platform", "cmd", "examples", "tests", "bench")
        files = [file for folder in folders for pattern in ("*.h", "*.cc", "*.h.in", "*.cc.in")
                 for file in (ROOT / folder).rglob(pattern) if not file.name.endswith("_misuse.cc")]
        self.assertGreater(len(files), 1000)
        self.run_for({0}, CHECK, *files)


class BuildTest(FolderTest):
    def test_before_a_compiler_it_checks_the_headers_and_leaves_no_object(self):
        self.write({"a.cc": '#include "wrong.h"\n', "other/wrong.h": WRONG, "broken.cc": "int;"})
        command = (CHECK, "--", GCC, "-std=c++23", f"-I{ROOT}", "-MD", "-o", "a.o", "-c")
        self.assertRegex(self.run_for({1}, *command, "a.cc", "-Iother"), REFUSAL)
        self.assertFalse((self.folder / "a.o").exists())
        self.run_for({0}, *command, "a.cc", "-isystem", "other")
        self.assertTrue((self.folder / "a.o").exists())
        self.assertIn("does not declare anything", self.run_for({1}, *command, "broken.cc"))

    def test_cmake_checks_exactly_the_targets_that_link_the_library(self):
        self.write(PROJECT)
        shutil.copy(CHECK, self.folder / "check")
        self.run_for({0}, "cmake", "-G", "Ninja", "-B", "build", f"-DCMAKE_CXX_COMPILER={GCC}",
                     f"-DCMAKE_CXX_COMPILER_LAUNCHER={shutil.which('ccache') or ''}")
        self.run_for({0}, "ninja", "-C", "build", "direct", "unrelated")
        # The second time, the object comes from the cache.
        for _ in range(2):
            self.assertRegex(self.run_for({1}, "ninja", "-C", "build", "indirect"), REFUSAL)
        self.write({"own headers/wrong.h": ""})
        self.run_for({0}, "ninja", "-C", "build")
        (self.folder / "check").touch()
        self.assertIn("no work to do", self.run_for({0}, "ninja", "-C", "build"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
