# SPDX-License-Identifier: Apache-2.0
"""Starts single services and servers on free loopback ports, without `skerry dev`."""

import json
import pathlib
import signal
import subprocess
import tempfile
import unittest

import running
from running import LIMIT_SECONDS, Process


def binary(name: str) -> str:
    return str((running.EndToEnd.binaries / name).resolve())


def environment(**variables: str) -> dict[str, str]:
    """No program contacts a default address."""
    kept = {name: value for name, value in running.clean_environment().items() if not name.startswith("ETCD")}
    return kept | {"SKERRY_ETCD": "none", "SKERRY_KAFKA": "none", "OTEL_EXPORTER_OTLP_ENDPOINT": "none"} | variables


class Program(Process):
    """Runs in the folder of its log. Closing it fails if a sanitizer has reported anything."""

    def __init__(self, command: list[str], log: pathlib.Path, variables: dict[str, str]) -> None:
        super().__init__(command, log, cwd=log.parent, env=environment(**variables))
        self.log = log
        self.url = ""
        self.admin = ""

    def get(self, path: str, **headers: str) -> running.Answer:
        return running.request(self.url, "GET", path, headers=headers)

    def ready(self) -> bool:
        return running.request(self.admin, "GET", "/ready").status == 200

    def wait(self, timeout: float | None = LIMIT_SECONDS) -> int:
        return super().wait(timeout)

    def close(self) -> None:
        super().close()
        assert "Sanitizer" not in self.output(), self.output()


class Restartable:
    """A program that is started again with the same command line, and appends to one log."""

    def __init__(self, command: list[str], log: pathlib.Path, variables: dict[str, str]) -> None:
        self.command, self.log, self.variables = command, log, variables
        self.process: Process | None = None

    def start(self) -> None:
        self.process = Process(self.command, self.log, env=environment(**self.variables))

    def kill(self) -> None:
        if self.process:
            self.process.close()
            self.process = None

    def freeze(self) -> None:
        if self.process:
            running.suspend(self.process.pid)

    def resume(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGCONT)


class Broker(Restartable):
    """`skerry kafka` with the same port and data at each start."""

    def __init__(self, folder: str | pathlib.Path) -> None:
        self.address = running.free_address()
        super().__init__([binary("skerry"), "kafka", "--data", f"{folder}/kafka", "--listen", self.address],
                         pathlib.Path(folder, "broker.log"), {})


class Standalone(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        self.started = 0

    def start(self, *command: str, **variables: str) -> Program:
        self.started += 1
        program = Program(list(command), self.folder / f"{self.started}.log", variables)
        self.addCleanup(program.close)
        return program

    def service(self, *options: str, **variables: str) -> Program:
        """A ready instance of lazy/main.cc."""
        program = self.start(binary("e2e-lazy"), *options, **variables)
        match = program.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"')
        program.url, program.admin = f"http://{match[1]}", f"http://{match[2]}"
        program.wait_until("the service is ready", program.ready)
        return program

    def server(self, *words: str, listen: str = "127.0.0.1:0", **variables: str) -> Program:
        """`skerry WORDS`, once it has announced itself."""
        program = self.start(binary("skerry"), *words, "--listen", listen, **variables)
        match = program.wait_for(r"ready: .*?(127\.0\.0\.1:\d+).*admin (\S+)\n")
        program.url, program.admin = f"http://{match[1]}", match[2]
        return program

    def project(self, **target: str) -> str:
        """A project file with the service "lazy" and the route /name, which leads to `target` or to that service."""
        path = self.folder / "skerry.yaml"
        path.write_text(json.dumps({"gateway": {"routes": [{"path_prefix": "/name"} | (target or {"service": "lazy"})]},
                                    "services": [{"name": "lazy", "program": "e2e-lazy"}]}))
        return str(path)

    def certificate(self, name: str, address: str = "127.0.0.1") -> tuple[str, str]:
        """The files of a self-signed certificate for the address and of its key."""
        cert, key = str(self.folder / f"{name}.crt"), str(self.folder / f"{name}.key")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", "2", "-subj", f"/CN={name}", "-addext", f"subjectAltName=IP:{address},DNS:{name}",
                        "-keyout", key, "-out", cert], check=True, capture_output=True)
        return cert, key
