# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL server on a free loopback port and in a temporary directory. It dies with the test."""

import contextlib
import glob
import json
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
import tempfile
import typing

import running

INITDB = max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default=shutil.which("initdb") or "initdb")
PROGRAMS = pathlib.Path(os.environ.get("SKERRY_POSTGRES_BIN", os.path.dirname(INITDB)))
# Without fsync, commits still survive kill -9, because the kernel keeps the written pages.
SETTINGS = ("--unix-socket-directories=", "--fsync=off", "--max-connections=200", "--dynamic-shared-memory-type=mmap")


def as_server(program: str) -> list[str]:
    """PostgreSQL refuses to run as root."""
    user = ["--reuid=postgres", "--regid=postgres", "--clear-groups"] if os.getuid() == 0 else []
    return ["setpriv", *user, "--pdeathsig=QUIT", str(PROGRAMS / program)]


class PostgresServer:
    def __init__(self, address: str = "127.0.0.1") -> None:
        self.address = address
        host = f"[{address}]" if ":" in address else address
        self.password = secrets.token_hex(12)
        self.port = running.free_ports(1)[0]
        self.url = f"postgres://shop:{self.password}@{host}:{self.port}/postgres"
        self.folder = tempfile.TemporaryDirectory(prefix="skerry-e2e-")

    def __enter__(self) -> typing.Self:
        pathlib.Path(self.folder.name, "password").write_text(self.password)
        if os.getuid() == 0:
            shutil.chown(self.folder.name, "postgres")
        subprocess.run([*as_server("initdb"), "--no-sync", "--no-locale", "--encoding=UTF8", "--auth=md5",
                        "--username=shop", "--pwfile=password", "data"], cwd=self.folder.name, check=True,
                       stdout=subprocess.DEVNULL)
        with open(f"{self.folder.name}/data/pg_hba.conf", "a") as rules:
            rules.write("host all all all md5\n")
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.process.stop(signal.SIGQUIT)
        self.process.close()
        self.folder.cleanup()

    def start(self) -> None:
        self.process = running.Process([*as_server("postgres"), "-D", "data", f"--port={self.port}", *SETTINGS,
                                        f"--listen-addresses={self.address}"], cwd=self.folder.name)
        probe = [PROGRAMS / "pg_isready", "--quiet", "--dbname", self.url]
        self.process.wait_until("PostgreSQL accepts connections", lambda: subprocess.call(probe) == 0)

    def signal_backends(self, number: signal.Signals) -> list[int]:
        """Suspends the server, so that it starts no further backends, and signals those that it has."""
        running.suspend(self.process.pid)
        children = self.process.children()
        for pid in children:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return children

    def freeze(self) -> None:
        self.signal_backends(signal.SIGSTOP)

    def resume(self) -> None:
        self.signal_backends(signal.SIGCONT)
        self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        """Sends SIGKILL to the server and all its backends."""
        children = self.signal_backends(signal.SIGKILL)
        self.process.close()
        running.wait_until("the backends are gone", lambda: not any(map(running.is_alive, children)))

    def rows(self, schema: str, query: str) -> list[tuple[typing.Any, ...]]:
        script = f"set search_path = '{schema}'; select coalesce(json_agg(t), '[]') from ({query}) t"
        output = subprocess.check_output([PROGRAMS / "psql", "-XqAt", "--command", script, self.url],
                                         timeout=running.LIMIT_SECONDS)
        return list(json.loads(output, object_pairs_hook=lambda pairs: tuple(value for _, value in pairs)))
