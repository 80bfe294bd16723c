# SPDX-License-Identifier: Apache-2.0
import concurrent.futures
import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
from pathlib import Path
from typing import Any

from processes import Process, TimedProcess, free_ports, is_alive, wait_until

IDLE = "tail -f /dev/null"


class ProcessesTest(unittest.TestCase):
    def shell(self, script: str, **options: Any) -> Process:
        return self.enterContext(contextlib.closing(Process(["sh", "-c", script], **options)))

    def test_captures_more_than_a_pipe_holds_and_keeps_it_without_a_descriptor(self) -> None:
        descriptors = os.listdir("/proc/self/fd")
        with self.shell(r"head -c 200000 /dev/zero; printf '\377' >&2", stdin=subprocess.PIPE) as process:
            process.wait()
        self.assertEqual(process.output(), "\0" * 200_000 + "\ufffd")
        self.assertEqual(os.listdir("/proc/self/fd"), descriptors)

    def test_reads_whole_lines_and_characters(self) -> None:
        process = self.shell(r"printf 'a\n\nb\303'; read x; printf '\244\nrest'", stdin=subprocess.PIPE)
        self.assertEqual([process.read_line(), process.read_line()], ["a", ""])
        process.communicate(b"\n")
        self.assertEqual(process.read_line(), "bä")
        self.assertRaises(AssertionError, process.read_line)

    def test_a_restart_appends_to_the_log_and_sees_only_its_own_output(self) -> None:
        log = Path(self.enterContext(tempfile.TemporaryDirectory()), "log")
        self.assertEqual([self.shell(f"echo {word}", log=log).read_line() for word in "ab"], ["a", "b"])
        self.assertEqual(log.read_text(), "a\nb\n")

    def test_a_wait_fails_as_soon_as_the_process_has_ended(self) -> None:
        process = self.shell("echo port taken; exit 3", limit=float("inf"))
        self.assertRaisesRegex(AssertionError, "ended with 3.*\nport taken", process.wait_for_port, *free_ports(1))
        self.assertRaises(AssertionError, process.assert_running)
        self.assertEqual(process.wait_for("port (.+)")[1], "taken")

    def test_a_wait_and_a_stop_fail_at_the_limit(self) -> None:
        process = self.shell(f"trap '' TERM; echo deaf; exec {IDLE}")
        process.read_line()
        process.limit = 0.01
        self.assertRaisesRegex(AssertionError, "ready\n.*is running.*\ndeaf", process.wait_for, "ready")
        self.assertRaisesRegex(AssertionError, "no stop.*\ndeaf", process.stop)
        self.assertEqual(process.returncode, -signal.SIGKILL)

    def test_a_process_outlives_the_thread_that_started_it_but_not_its_block(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            thread = pool.submit(threading.get_native_id).result()
            process = pool.submit(self.shell, f"echo; exec {IDLE}").result()
            process.read_line()
        with self.assertRaises(KeyError), process:
            wait_until("the thread has ended", lambda: not is_alive(thread))
            raise KeyError
        self.assertEqual(process.returncode, -signal.SIGTERM)

    def test_times_the_arrival_of_a_line_and_not_the_question(self) -> None:
        begun = time.monotonic()
        with TimedProcess(["sh", "-c", f"echo not ready; sleep 0.1; echo ready; exec {IDLE}"], b"ready") as process:
            process.wait_for("\nready")
            seen = time.monotonic() - begun
        self.assertTrue(0.1 <= process.seconds_to_mark() <= seen)

    def test_kills_a_whole_group(self) -> None:
        process = self.shell(f"{IDLE} & echo $!; wait", process_group=0)
        helper = int(process.read_line())
        self.assertEqual(process.children(), [helper])
        process.kill()
        wait_until("the helper has ended", lambda: not is_alive(helper))

    def test_a_killed_script_leaves_no_process(self) -> None:
        code = f"from processes import *; p = Process(['sh', '-c', 'echo $$; exec {IDLE}'], stdout=None); p.wait()"
        with contextlib.closing(Process([sys.executable, "-Bc", code], cwd=Path(__file__).parent)) as script:
            child = int(script.read_line())
            self.assertTrue(is_alive(child))
        wait_until("the child has ended", lambda: not is_alive(child))

    def test_free_ports_are_neither_in_use_nor_reserved_nor_repeated(self) -> None:
        chosen_elsewhere, = free_ports(1)
        with unittest.mock.patch("processes._reserve"):
            used, reserved, *free = free_ports(12)
        self.enterContext(socket.create_server(("127.0.0.1", used)))
        self.enterContext(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", reserved))
        self.shell(f"exec {IDLE}").wait_for_port(used)
        found = []
        candidates = [chosen_elsewhere, used, reserved, *free]
        with unittest.mock.patch("processes._untried_ports", candidates), self.assertRaises(ValueError):
            for _ in range(len(free) + 1):
                found += free_ports(1)
        self.assertTrue(found and set(found) <= set(free), found)


if __name__ == "__main__":
    unittest.main()
