# SPDX-License-Identifier: Apache-2.0
"""The shop in events mode as two machines with one instance of every service each, a broker and a database. There is no
supervisor, so the test alone decides when a process is killed, frozen and started again.

On PostgreSQL, each machine has its own data directory. On SQLite, the two share one, as they must share its files.
"""

import contextlib
import pathlib
import signal
import subprocess
import typing
from collections.abc import Iterator

import running
import standalone
from postgres_server import PostgresServer

SERVICES = ("user", "inventory", "payment", "points", "logistics", "order")
MACHINES = ("a", "b")


class Target(typing.Protocol):
    """Something that faults happen to."""

    def start(self) -> None: ...
    def kill(self) -> None: ...
    def freeze(self) -> None: ...
    def resume(self) -> None: ...


class Process:
    """A program that is started again with the same command line, and appends to one log."""

    def __init__(self, command: list[str], log: pathlib.Path, variables: dict[str, str]) -> None:
        self.command, self.log, self.variables = command, log, variables
        self.process: subprocess.Popen[bytes] | None = None
        self.log_start = 0

    def start(self) -> None:
        with self.log.open("ab") as output:
            self.log_start = output.tell()
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                            env=standalone.environment(**self.variables))

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def freeze(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGCONT)

    def restart_if_start_failed(self) -> None:
        """A service exits with 1 if it cannot open its database in time. Any other exit is a defect."""
        if self.process is None or self.process.poll() is None:
            return
        output = self.log.read_bytes()[self.log_start:].decode(errors="replace")
        assert self.process.returncode == 1 and '"admin":' not in output, (
            f"{self.log.stem} exited with {self.process.returncode}:\n{output[-3000:]}")
        self.start()


class Shop:
    def __init__(self, folder: pathlib.Path, server: PostgresServer | None) -> None:
        self.server = server
        self.data = folder / MACHINES[0]
        broker_port, *self.order_ports = running.free_ports(1 + len(MACHINES))
        self.kafka = f"127.0.0.1:{broker_port}"
        self.broker = Process([standalone.binary("skerry"), "kafka", "--data", str(folder / "kafka"), "--listen",
                               self.kafka], folder / "broker.log", {})
        self.instances: dict[tuple[str, str], Process] = {}
        for machine, port in zip(MACHINES, self.order_ports, strict=True):
            for service in SERVICES:
                data = (folder / machine if server else self.data) / "services" / service
                data.mkdir(parents=True, exist_ok=True)
                variables = {"SKERRY_KAFKA": self.kafka, "SKERRY_DATA": str(data)}
                if server:
                    variables["SKERRY_DATABASE"] = server.url
                if service == "order":
                    variables |= {"SKERRY_LISTEN": f"127.0.0.1:{port}", "SKERRY_CONFIG_MODE": "events"}
                self.instances[service, machine] = Process([standalone.binary(f"shop-{service}")],
                                                           folder / f"{service}-{machine}.log", variables)

    def processes(self) -> list[Process]:
        return [self.broker, *self.instances.values()]

    def restart_failed_starts(self) -> None:
        for process in self.processes():
            process.restart_if_start_failed()

    def is_ready(self) -> bool:
        self.restart_failed_starts()
        return all(b'"admin":' in process.log.read_bytes() for process in self.instances.values())

    @contextlib.contextmanager
    def started(self) -> Iterator[None]:
        try:
            for process in self.processes():
                process.start()
            running.wait_until("all instances are ready", self.is_ready)
            yield
        finally:
            for process in self.processes():
                process.kill()
