# SPDX-License-Identifier: Apache-2.0
"""The pretty-printers and the command that are installed for gdb."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = sys.argv[1]
PRINTERS = Path(__file__).resolve().parents[2] / "packaging/skerry_gdb.py"


def debug(*commands: str) -> str:
    options = (f"-ex={command}" for command in (f"source {PRINTERS}", *commands))
    done = subprocess.run(["gdb", "-batch", "-nx", *options, PROGRAM],
                          capture_output=True, text=True, timeout=120, check=False)
    return done.stdout + done.stderr


class GdbTest(unittest.TestCase):
    def test_shows_awaiters_in_a_process_and_in_its_core_file(self) -> None:
        expected = (r'task \d+ ".+"\n    deep\(.*\n    middle\(.*\n  trace 0af70{28}\n'
                    r'in a scope of task \d+ "main"\n(    .*\n)*    handler\(.*\n(    .*\n)*'
                    r"  request GET /orders/:id\n  trace 0af70{28}\n")
        with tempfile.TemporaryDirectory() as directory:
            self.assertRegex(debug("run", "continue", "skerry-bt", f"gcore {directory}/core"), expected)
            self.assertRegex(debug(f"core-file {directory}/core", "skerry-bt"), expected)

    def test_says_why_there_are_no_awaiters(self) -> None:
        output = debug("skerry-bt", "run", "skerry-bt")
        self.assertIn("needs a process or core file", output)
        self.assertIn("This thread is not running a task", output)

    def test_prints_tasks_and_errors(self) -> None:
        output = debug("run", "frame function main", "info locals")
        self.assertRegex(output, r"task = Task \(not started\) count_orders\(\) at \S*debugged.cc:12")
        self.assertIn("moved = Task (awaited or moved from)", output)
        self.assertIn("error = Error NotFound: no user u9", output)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
