# SPDX-License-Identifier: Apache-2.0
"""What ./dev answers before it does anything: its usage, and errors for what it does not know."""

import re
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()
COMMANDS = ["run", "build", "test", "check", "bench", "lint", "fmt", "messages", "fuzz", "conformance", "sim",
            "docs"]


def dev(*arguments):
    return subprocess.run([ROOT / "dev", *arguments], capture_output=True, text=True, timeout=60)


class DevTest(unittest.TestCase):
    def test_help_names_every_command(self):
        for form in ("help", "--help", "-h"):
            result = dev(form)
            self.assertEqual(result.returncode, 0)
            for command in COMMANDS:
                self.assertIn(f"\n  {command} ", result.stdout)

    def test_wrong_use_prints_the_usage_and_exits_with_2(self):
        for arguments in ([], ["what"], ["test", "--what"], ["test", "a", "b"], ["build", "--what"], ["lint", "--what"],
                          ["fmt", "x"], ["fuzz"], ["fuzz", "json"], ["fuzz", "json", "x"], ["sim", "x"], ["docs", "x"],
                          ["check", "--what"], ["conformance", "a", "b"], ["bench", "--what"],
                          ["bench", "http", "--what"]):
            result = dev(*arguments)
            self.assertEqual(result.returncode, 2, arguments)
            self.assertIn("usage: ./dev COMMAND", result.stderr)
            self.assertEqual(result.stdout, "")

    def test_bench_offers_the_benchmarks_and_not_their_load_generators(self):
        self.assertLessEqual({"build", "http", "service", "simulation"}, set(dev("bench").stdout.split()))
        result = dev("bench", "http", "http1_load")
        self.assertEqual(result.returncode, 2)
        self.assertIn("unknown benchmark http1_load; choose from: async ", result.stderr)

    def test_every_group_is_in_order_without_doubles_and_used(self):
        groups = {}
        for line in (ROOT / "cmake/packages.txt").read_text(encoding="utf-8").splitlines():
            if line.startswith("["):
                group = groups.setdefault(line.strip("[]"), [])
            elif line and not line.startswith("#"):
                self.assertRegex(line, r"^([a-z0-9][a-z0-9.+-]*|@[a-z-]+=\d+(\.\d+)?( [a-z0-9]+)+)$")
                group.append(line)
        for name, members in groups.items():
            self.assertEqual(members, sorted(set(members)), name)
        used = set(re.findall(r"need_packages ([a-z ]+)", (ROOT / "dev").read_text(encoding="utf-8")))
        self.assertEqual({group for names in used for group in names.split()}, set(groups))


if __name__ == "__main__":
    unittest.main()
