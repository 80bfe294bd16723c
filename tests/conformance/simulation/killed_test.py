# SPDX-License-Identifier: Apache-2.0
"""A search that is killed leaves no server and no folder behind: killed_test.py MISTAKES_TEST."""

import os
import signal
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from processes import Process, is_alive, wait_until  # noqa: E402


def servers_in(folder):
    pids = []
    for file in Path(folder).glob("*/*/*-copy-copy/postmaster.pid"):
        try:
            lines = file.read_text().split()
        except OSError:
            continue
        if "ready" in lines:
            pids.append(int(lines[0]))
    return pids


class Killed(unittest.TestCase):
    def test_the_servers_end_and_the_folder_is_removed(self):
        with tempfile.TemporaryDirectory() as scratch:
            os.chmod(scratch, 0o755)
            variables = os.environ | {"TMPDIR": scratch, "SKERRY_SIMULATE": '{"seeds":1000,"jobs":2}'}
            with Process([sys.argv[1], "--gtest_filter=*survives*"], env=variables, limit=300) as search:
                servers = wait_until("a run has its server", lambda: servers_in(scratch), 300)
                search.send_signal(signal.SIGKILL)
                wait_until("the folder is gone", lambda: not os.listdir(scratch))
            wait_until("the servers have ended", lambda: not any(map(is_alive, servers)))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
