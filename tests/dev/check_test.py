# SPDX-License-Identifier: Apache-2.0
"""The driver behind ./dev check, run with real git, CMake and CTest on a small project whose tests are scripts."""

import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CHECK = Path(sys.argv.pop(1)).resolve() / ".ci" / "check"
FOLDER = """
add_custom_command(OUTPUT object COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/build.sh DEPENDS build.sh
  COMMENT "Building CXX object")
add_custom_target(@_target ALL DEPENDS object)
add_test(NAME @_test COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/test.sh)
set_tests_properties(@_test PROPERTIES SKIP_RETURN_CODE 77)
"""
BASE, SIM = "asan skerry/base", "asan skerry/sim"


class CheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.record = self.root / ".ci/passed.tsv"
        presets = [{"name": name, "generator": "Ninja", "binaryDir": f"build/{name}"}
                   for name in ("release", "clang", "asan", "plain")]
        files = {".gitignore": "/build/", ".ci/passed.tsv": "",
                 "CMakePresets.json": json.dumps({"version": 6, "configurePresets": presets}),
                 "CMakeLists.txt": "cmake_minimum_required(VERSION 4.4)\nproject(p NONE)\nenable_testing()\n"
                                   "add_subdirectory(skerry)",
                 "skerry/CMakeLists.txt": "add_subdirectory(base)\nadd_subdirectory(sim)"}
        for name in ("base", "sim"):
            files |= {f"skerry/{name}/CMakeLists.txt": FOLDER.replace("@", name),
                      f"skerry/{name}/build.sh": "touch object", f"skerry/{name}/test.sh": "true"}
        self.git("init")
        self.first = self.commit(files)

    def git(self, *arguments: str) -> str:
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        return subprocess.run([*command, *arguments], cwd=self.root, capture_output=True, text=True, check=True).stdout

    def commit(self, files: dict[str, str]) -> str:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text + "\n")
        self.git("add", ".")
        self.git("commit", "-m", "change")
        return self.git("rev-parse", "--short=12", "HEAD").strip()

    def check(self, *arguments: str, status: int = 0) -> list[str]:
        """The parts that were started, in order."""
        command = ["sh", "-c", 'CHECK_PID=$$ exec "$@"', "sh", sys.executable, "-B", "-u", CHECK, *arguments]
        done = subprocess.run(command, cwd=self.root, capture_output=True, errors="replace", timeout=120)
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, self.output)
        return re.findall(r"^--- (\S+ \S+)", done.stdout, re.MULTILINE)

    def recorded(self) -> dict[str, str]:
        rows = [line.split() for line in self.record.read_text().splitlines()[1:]]
        return {f"{suite} {folder}": commit for suite, folder, commit, _ in rows}

    def test_records_every_part_and_repeats_none_for_the_same_code(self) -> None:
        parts = self.check("record", "--all")
        self.assertEqual(parts, [f"{suite} skerry/{name}" for suite in ("release", "clang-tidy", "asan", "plain")
                                 for name in ("base", "sim")])
        self.assertEqual(self.recorded(), dict.fromkeys(parts, self.first))
        self.commit({"README.md": "# Title"})
        self.assertEqual(self.check("record", "--all"), [])

    def test_runs_changed_folders_first_and_the_others_only_with_all(self) -> None:
        self.check("record", "asan")
        second = self.commit({"skerry/sim/new": "1"})
        self.assertEqual(self.check("record", "asan"), [SIM])
        self.assertEqual(self.recorded(), {BASE: self.first, SIM: second})
        self.commit({"skerry/sim/new": "2"})
        self.assertEqual(self.check("record", "--all", "asan"), [SIM, BASE])

    def test_deps_adds_the_folders_that_build_on_a_changed_one(self) -> None:
        listing = FOLDER.replace("@", "sim") + "add_dependencies(sim_target base_target)"
        self.commit({"skerry/sim/CMakeLists.txt": listing})
        self.check("record", "asan")
        for file, expected in (("skerry/base/a.h", [BASE, SIM]), ("skerry/sim/a.h", [SIM]),
                               ("skerry/base/a_test.cc", [BASE]), ("cmake/flags.cmake", [BASE, SIM])):
            self.commit({file: ""})
            self.assertEqual(self.check("record", "--deps", "asan"), expected, file)

    def test_resumes_at_the_folder_that_was_interrupted(self) -> None:
        self.commit({"skerry/sim/test.sh": "[ -e killed ] || { touch killed; kill -9 $CHECK_PID; }"})
        self.assertEqual(self.check("record", "--all", "asan", status=-9), [BASE, SIM])
        self.assertEqual(self.check("record", "--all", "asan"), [SIM])

    def test_a_failure_withdraws_the_pass_and_the_other_folders_still_run(self) -> None:
        self.check("record", "asan")
        for build, test in (("touch object", "false"), ("false", "true")):
            commit = self.commit({"skerry/base/build.sh": build, "skerry/base/test.sh": test})
            self.check("record", "--all", "asan", status=1)
            self.assertEqual(self.recorded(), {SIM: commit})
            self.assertIn(f"FAILED: {BASE}", self.output)
            self.assertEqual("base_test (after " in self.output, test == "false")

    def test_the_summary_has_the_last_lines_of_a_failed_test(self) -> None:
        self.commit({"skerry/base/test.sh": r"seq 100000; printf '\033[31m\377\n'; echo the cause; false"})
        self.check("record", "asan", status=1)
        self.check("failures", "build/asan/skerry/base/tests.xml")
        self.assertRegex(self.output, r"^base_test \(after .*\n(    .*\n){9}    the cause\n$")

    def test_a_skipped_test_fails_the_full_check(self) -> None:
        self.commit({"skerry/sim/test.sh": "echo the server is missing; exit 77"})
        self.check("record", "--all", "asan", status=1)
        self.assertRegex(self.output, "sim_test was skipped.*\nthe server is missing")

    def add_e2e_folder(self, test: str) -> None:
        self.commit({"CMakeLists.txt": (self.root / "CMakeLists.txt").read_text() + "add_subdirectory(tests/e2e)",
                     "tests/e2e/CMakeLists.txt": FOLDER.replace("@", "e2e"), "tests/e2e/build.sh": "touch object",
                     "tests/e2e/test.sh": test})

    def test_a_changed_harness_runs_the_folders_that_use_it(self) -> None:
        self.add_e2e_folder("true")
        self.check("record", "asan")
        self.commit({"tests/support/processes.py": ""})
        self.assertEqual(self.check("record", "asan"), ["asan tests/e2e"])

    def test_a_sanitizers_report_fails_a_folder_whose_tests_pass(self) -> None:
        self.add_e2e_folder('echo "SUMMARY: AddressSanitizer: leak" >"${ASAN_OPTIONS##*log_path=}.1"')
        self.check("record", "asan", "tests/e2e", status=1)
        self.assertRegex(self.output, "(?s)100% tests passed.*AddressSanitizer: leak")

    def test_a_folder_without_tests_passes_when_it_builds(self) -> None:
        self.commit({"skerry/sim/CMakeLists.txt": ""})
        self.assertEqual(self.check("record", "asan", "skerry/sim/"), [SIM])

    def test_does_not_record_uncommitted_code(self) -> None:
        (self.root / "skerry/base/untracked").touch()
        self.assertEqual(self.check("record", "asan"), [BASE, SIM])
        self.assertEqual(self.recorded(), {})

    def test_an_unknown_commit_counts_as_a_change(self) -> None:
        self.record.write_text(f"{BASE} {self.first} 1\r\n{SIM} 0123456789ab 1\r\n")
        self.assertEqual(self.check("record", "asan"), [SIM])

    def test_clang_tidy_selects_what_changed_since_its_last_pass_even_after_a_rebase(self) -> None:
        def selected() -> list[str]:
            program = ("from clang_tidy import *; part = Part('clang-tidy', 'skerry/sim');"
                       "print(*sorted(changed_sources(part, base_commit(part, Record()))))")
            paths = subprocess.check_output([sys.executable, "-B", "-c", program], cwd=self.root, text=True,
                                            env={"PATH": os.environ["PATH"], "PYTHONPATH": str(CHECK)})
            return [Path(path).name for path in paths.split()]

        passed = self.commit({"skerry/sim/a.cc": "", "skerry/sim/b.cc": '#include "skerry/sim/b.h"',
                              "skerry/sim/b.h": "", "skerry/sim/c.cc": ""})
        self.assertEqual(selected(), ["a.cc", "b.cc", "c.cc"])
        for commit in (passed, "0123456789ab"):
            self.commit({".ci/passed.tsv": f"clang-tidy skerry/sim {commit} 0"})
            self.assertEqual(selected(), [])
            self.commit({"skerry/sim/c.cc": f"// {commit}\n  /// Only documentation."})
            self.assertEqual(selected(), [])
            self.commit({"skerry/sim/a.cc": f"// NOLINT {commit}"})
            self.commit({"skerry/sim/b.h": f"int b_{commit};"})
            self.assertEqual(selected(), ["a.cc", "b.cc"])

    def test_clang_tidy_reports_a_finding_in_a_group_with_its_own_file_and_line(self) -> None:
        self.commit({".clang-tidy": "Checks: -*,misc-unused-using-decls", "skerry/sim/a.cc": "int a;",
                     "skerry/sim/b.cc": "namespace n { int b; }\nusing n::b;",
                     "skerry/sim/CMakeLists.txt": "enable_language(CXX)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\n"
                                                  "add_library(sim a.cc b.cc)"})
        self.check("clang-tidy", "--all", status=1)
        self.assertRegex(self.output, r"skerry/sim/b.cc:2:.*misc-unused-using-decls")
        self.commit({"skerry/sim/a.cc": "int c;", "skerry/sim/b.cc": "int b;"})
        self.check("clang-tidy", "--all")

    def test_names_the_cause_of_bad_input(self) -> None:
        self.check("record", "skerry/s", status=1)
        self.assertIn("no suite or folder matches skerry/s;", self.output)
        self.commit({"skerry/CMakeLists.txt": "add_test(NAME stray COMMAND true)"})
        self.check("record", status=1)
        self.assertIn("would miss the tests", self.output)
        self.record.write_text("<<<<<<< HEAD\n")
        self.check("record", status=1)
        self.assertIn(".ci/passed.tsv:1: expected", self.output)


if __name__ == "__main__":
    unittest.main()
