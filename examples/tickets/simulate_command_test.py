# SPDX-License-Identifier: Apache-2.0
"""`skerry simulate` on the ticket sale: simulate_command_test.py SKERRY TICKETS_TEST."""

import os
import re
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/support"))
from processes import Process, is_alive, process_table, wait_until  # noqa: E402

COMMAND = [sys.argv[1], "simulate", sys.argv[2]]
TEST = "Tickets.survive_a_release_and_new_prices"
WITHOUT_KEY = os.environ | {"MISTAKE": "4"}
DOUBLE_CHARGE = f"{TEST}=1,crash:payment:commit/charges:1:100,users:1"


def simulate(*arguments, **options):
    done = subprocess.run([*COMMAND, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, **options)
    return done.returncode, done.stdout


def descendants(pid):
    children = [child for child, status in process_table().items() if int(status[1]) == pid]
    return children + [further for child in children for further in descendants(child)]


class SimulateCommand(unittest.TestCase):
    def test_a_search_ends_after_its_time_and_says_what_it_reached(self):
        code, output = simulate("--test", TEST, "--time", "1s", "--first-seed", "1", "--verbose")
        self.assertEqual(code, 0, output)
        self.assertRegex(output, r"(?s)\d+ runs passed.*release \d+.*payment: answered POST /charge: 409")

    def test_the_printed_command_repeats_the_failure(self):
        code, output = simulate("--test", TEST, "--seeds", "500", env=WITHOUT_KEY)
        self.assertEqual(code, 1, output)
        report = re.search(r"(?s)Broken: each seat is paid once.*--replay (\S+)", output)
        code, again = simulate("--replay", report[1], env=WITHOUT_KEY)
        self.assertEqual(code, 1, again)
        self.assertIn(report[0], again)
        self.assertIn(COMMAND[2], report[0].splitlines()[-1])

    def test_gdb_stops_at_a_breakpoint_and_at_the_failure(self):
        script = "break tickets::set_up_payment\nrun\ndelete\ncontinue\nkill\nquit\n"
        _, output = simulate("--replay", DOUBLE_CHARGE, "--gdb", env=WITHOUT_KEY | {"DEBUGINFOD_URLS": ""},
                             input=script)
        self.assertRegex(output, r"(?s)Breakpoint 1, .*set_up_payment.*payment was killed.*Broken: each seat.*SIGTRAP")

    def test_the_dashboard_has_the_traces_and_the_faults(self):
        with (tempfile.TemporaryDirectory() as scratch,
              Process([*COMMAND, "--replay", DOUBLE_CHARGE, "--dashboard"], env=WITHOUT_KEY | {"TMPDIR": scratch},
                      limit=300) as command):
            url = command.wait_for(r"are at (\S+)")[1]

            def read(path):
                with urllib.request.urlopen(f"{url}/api/{path}") as response:
                    return response.read()

            command.wait_until("the fault", lambda: b"payment was killed" in read("logs?level=warning"))
            command.wait_until("the trace", lambda: b"user 1" in read("traces?service=payment"))
            self.assertEqual(command.stop(signal.SIGINT), 1)
            self.assertEqual(os.listdir(scratch), [])

    def test_the_dashboard_needs_a_temporary_folder(self):
        code, output = simulate("--replay", DOUBLE_CHARGE, "--dashboard", env=WITHOUT_KEY | {"TMPDIR": "/nonesuch"})
        self.assertEqual(code, 2, output)
        self.assertIn("set TMPDIR", output)

    def test_no_run_outlives_the_command(self):
        with Process([*COMMAND, "--test", TEST, "--time", "5m", "--first-seed", "1"], limit=300) as command:
            command.wait_until("a run", lambda: len(descendants(command.pid)) >= 3)
            started = descendants(command.pid)
            os.kill(command.pid, signal.SIGKILL)
            wait_until("the end of the runs", lambda: not any(map(is_alive, started)))

    def test_nothing_to_run_is_no_success(self):
        for arguments, text in ((["--test", "Typo.*"], "no test that matches"), (["--time", "soon"], "--time"),
                                (["--replay", "17"], "TEST=SCHEDULE"), (["--gdb"], "--replay"),
                                (["--replay", f"{TEST}=1,flood"], "expected a fault")):
            code, output = simulate(*arguments)
            self.assertEqual(code, 2, output)
            self.assertIn(text, output)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
