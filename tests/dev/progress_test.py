# SPDX-License-Identifier: Apache-2.0
"""The progress that ./dev shows, with a real Ninja and steps that compile nothing."""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()


def call(*words):
    return subprocess.run(["bash", "-euo", "pipefail", "-c", '. "$0"; "$@"', ROOT / "cmake/progress.sh", *words],
                          capture_output=True, text=True, timeout=60)


def build(*steps):
    """Each step is a number of sources and a command."""
    with tempfile.TemporaryDirectory(suffix=" x") as folder:
        text = "rule step\n  command = $run\n  description = Building CXX object CMakeFiles/a.dir/$out\n"
        for number, (sources, command) in enumerate(steps):
            Path(folder, f"a_{number}.cc").write_text("#include\n" * sources)
            text += f"build a_{number}.cc.o: step {f'a_{number - 1}.cc.o' if number else ''}\n  run = {command}\n"
        Path(folder, "build.ninja").write_text(text)
        return call("build_with_progress", folder)


class ProgressTest(unittest.TestCase):
    def test_a_step_counts_by_its_sources(self):
        done = build((58, "true"), (1, "true"), (15, "true"), (18, "true"))
        self.assertEqual(re.findall(r"(\d+) %", done.stdout), ["60", "80"])
        self.assertIn("compiled in", done.stdout)
        self.assertEqual(done.returncode, 0)

    def test_an_error_is_shown_and_fails_the_build(self):
        done = build((58, "echo a.cc: ERROR | tr A-Z a-z; false"), (38, "true"))
        self.assertIn("\na.cc: error\n", done.stdout)
        self.assertEqual(done.returncode, 1)

    def test_a_short_build_names_its_steps(self):
        self.assertIn("a_0.cc.o", build((3, "true")).stdout)

    def test_the_time_left_follows_the_pace_once_there_is_one(self):
        self.assertEqual(call("progress_text", "25", "100", "90").stdout, "compiling: 25 %, about 5 min left\n")
        self.assertEqual(call("progress_text", "0", "100", "9").stdout, "compiling: 0 %\n")


if __name__ == "__main__":
    unittest.main()
