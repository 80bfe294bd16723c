# SPDX-License-Identifier: Apache-2.0
"""The shop in events mode as two machines with one instance of every service each, a broker and a database. There is no
supervisor, so the test alone decides when a process is killed, frozen and started again.

On PostgreSQL, each machine has its own data directory. On SQLite, the two share one, as they must share its files.
"""

import contextlib
import pathlib
import typing
from collections.abc import Iterator

import running
import standalone
from postgres_server import PostgresServer
from standalone import Restartable

SERVICES = ("user", "inventory", "payment", "points", "logistics", "order")
MACHINES = ("a", "b")


class Target(typing.Protocol):
    """Something that faults happen to."""

    def start(self) -> None: ...
    def kill(self) -> None: ...
    def freeze(self) -> None: ...
    def resume(self) -> None: ...


class Shop:
    def __init__(self, folder: pathlib.Path, server: PostgresServer | None) -> None:
        self.server = server
        self.data = folder / MACHINES[0]
        self.order_ports = running.free_ports(len(MACHINES))
        self.broker = standalone.Broker(folder)
        self.kafka = self.broker.address
        self.instances: dict[tuple[str, str], Restartable] = {}
        for machine, port in zip(MACHINES, self.order_ports, strict=True):
            for service in SERVICES:
                data = (folder / machine if server else self.data) / "services" / service
                data.mkdir(parents=True, exist_ok=True)
                variables = {"SKERRY_KAFKA": self.kafka, "SKERRY_DATA": str(data)}
                if server:
                    variables["SKERRY_DATABASE"] = server.url
                if service == "order":
                    variables |= {"SKERRY_LISTEN": f"127.0.0.1:{port}", "SKERRY_CONFIG_MODE": "events"}
                self.instances[service, machine] = Restartable([standalone.binary(f"shop-{service}")],
                                                               folder / f"{service}-{machine}.log", variables)

    def processes(self) -> list[Restartable]:
        return [self.broker, *self.instances.values()]

    def restart_failed_starts(self) -> None:
        """A service exits with 1 if it cannot open its database in time. Any other exit is a defect."""
        for program in self.processes():
            if (process := program.process) and process.poll() is not None:
                assert process.returncode == 1 and '"admin":' not in process.output(), process.report()
                process.close()
                program.start()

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
