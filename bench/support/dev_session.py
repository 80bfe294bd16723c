# SPDX-License-Identifier: Apache-2.0
"""One `skerry dev` for benchmarks: started on free ports, waited for, measured from the outside, stopped in order.

    with tempfile.TemporaryDirectory() as data, Session(project, data) as session:
        session.seconds_to_ready()
        print(session.endpoints()["gateway"])
"""

import json
import os
import signal
import threading

from processes import TimedProcess, process_table

PROGRAM_FOLDER = os.path.dirname(os.path.abspath(__file__))
SKERRY = os.path.join(PROGRAM_FOLDER, "skerry")
READY_LIMIT_SECONDS = 60
STOP_LIMIT_SECONDS = 30


class Session:
    """One `skerry dev`, from its start to its orderly stop. `command` may name the project itself."""

    def __init__(self, project, data, command=(SKERRY, "dev")):
        self.data = data
        words = [*command, *([project] if project else []), "--ports", "auto", "--data", data]
        self.process = TimedProcess(words, b"ready ")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.process:
            self.process.limit = STOP_LIMIT_SECONDS
            self.process.stop(signal.SIGINT)

    def seconds_to_ready(self, limit=READY_LIMIT_SECONDS):
        self.process.limit = limit
        return self.process.seconds_to_mark()

    def endpoints(self):
        """Where everything listens, by name."""
        with open(os.path.join(self.data, "endpoints.json"), encoding="utf-8") as file:
            return json.load(file)

    def idle(self, seconds):
        threading.Event().wait(seconds)
        self.process.assert_running()

    def processes(self):
        """The process and all below it, as the fields of /proc/PID/stat that follow the name."""
        table = process_table()
        found = {self.process.pid}
        while below := {pid for pid, fields in table.items() if int(fields[1]) in found} - found:
            found |= below
        return {pid: table[pid] for pid in found}

    def resident_bytes(self):
        return sum(int(fields[21]) for fields in self.processes().values()) * os.sysconf("SC_PAGE_SIZE")

    def processor_seconds(self):
        ticks = sum(int(fields[11]) + int(fields[12]) for fields in self.processes().values())
        return ticks / os.sysconf("SC_CLK_TCK")
