# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL server for a benchmark, on a free loopback port and in a temporary folder."""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from processes import Process, free_ports, process_status

PROGRAMS = Path(os.environ.get("SKERRY_POSTGRES_BIN", "/usr/lib/postgresql/15/bin"))
END_OF_RESULT = "end of result"


class Postgres:
    """Runs until `stack` is closed. Autovacuum is off, because it would change plans in the middle of a measurement."""

    def __init__(self, stack: contextlib.ExitStack, *settings: str) -> None:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="skerry-bench-"))
        # PostgreSQL refuses to run as root.
        user = ["--reuid=postgres", "--regid=postgres", "--clear-groups"] if os.getuid() == 0 else []
        if user:
            shutil.chown(folder, "postgres")
        as_server = ["setpriv", *user, "--pdeathsig=QUIT"]
        subprocess.run([*as_server, PROGRAMS / "initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=trust",
                        "--username=bench", "data"], cwd=folder, check=True, stdout=subprocess.DEVNULL)
        port = free_ports(1)[0]
        self.url = f"postgres://bench@127.0.0.1:{port}/postgres?sslmode=disable"
        self.process = Process([*as_server, PROGRAMS / "postgres", "-D", "data", f"--port={port}",
                                "--listen-addresses=127.0.0.1", "--unix-socket-directories=", "--autovacuum=off",
                                *settings], cwd=folder)
        stack.callback(self.process.stop, signal.SIGQUIT)
        self.process.wait_for("ready to accept connections")
        self._client = stack.enter_context(Process([PROGRAMS / "psql", "-XqAtz", "-v", "ON_ERROR_STOP=1", self.url],
                                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self._own_backend = self.number("select pg_backend_pid()")

    def run(self, script: str) -> list[list[str]]:
        """Returns the rows, whose values must have no line break. All calls share one connection."""
        assert self._client.stdin and self._client.stdout
        self._client.stdin.write(f"{script};\n\\echo {END_OF_RESULT}\n".encode())
        self._client.stdin.flush()
        rows: list[list[str]] = []
        for line in self._client.stdout:
            row = line.decode().removesuffix("\n").split("\0")
            if row == [END_OF_RESULT]:
                return rows
            rows.append(row)
        raise RuntimeError(self._client.report())

    def number(self, query: str) -> int:
        return int(self.run(query)[0][0])

    def processor_seconds(self) -> float:
        """Includes the backends that have ended, whose times their parent holds, but not the backend of run()."""
        statuses = map(process_status, {self.process.pid, *self.process.children()} - {self._own_backend})
        return sum(int(ticks) for status in statuses for ticks in status[11:15]) / os.sysconf("SC_CLK_TCK")
