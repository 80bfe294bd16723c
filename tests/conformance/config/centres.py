# SPDX-License-Identifier: Apache-2.0
"""The configuration centres on loopback, and the base of the tests that start a service on one by its URL."""

import pathlib
import re
import shutil
import sys

import running
from standalone import Program, Standalone, binary

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "discovery"))

import registries
from spring_registries import FakeNacos, RNacos, spring_peers

__all__ = ["Centre", "FakeNacos", "ProbeTest", "RNacos", "named", "spring_peers"]


class ProbeTest(Standalone):
    def probe(self, name: str, **variables: str) -> Program:
        return self.serving(self.start(binary(name), "--workers", "2", **variables))

    def serving(self, program: Program) -> Program:
        match = program.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"')
        program.url, program.admin = f"http://{match[1]}", f"http://{match[2]}"
        return program

    def wait_for_gauge(self, program: Program, series: str, value: int) -> None:
        """`series` is a regular expression for the start of the line."""
        program.wait_until(f"{series} is {value}", lambda: re.search(
            f"(?m)^{series}.* {value}$", running.request(program.admin, "GET", "/metrics").body.decode()))


class Centre:
    """A folder of files. The other centres replace what differs."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.files = folder / "files"
        self.url = f"file:{self.files}?poll_interval=50ms"
        self.variables: dict[str, str] = {}
        self.process: running.Process | None = None

    def start(self) -> None:
        """Each start is an empty one."""
        self.files.mkdir()

    def kill(self) -> None:
        if self.process:
            self.process.close()
        if self.files.exists():
            shutil.rmtree(self.files.rename(self.files.with_name("gone")))


class ConfigServer(Centre):
    def __init__(self, folder: pathlib.Path) -> None:
        spring_peers.require()
        super().__init__(folder)
        self.port, unused = running.free_ports(2)
        self.url = f"spring://127.0.0.1:{unused},127.0.0.1:{self.port}?poll_interval=300ms&timeout=3s"
        self.variables = {"SPRING_CLOUD_CONFIG_USERNAME": "reader", "SPRING_CLOUD_CONFIG_PASSWORD": "s3cret"}

    def start(self) -> None:
        super().start()
        settings = {"encrypt.key": "for-tests", "peer.login": "reader:s3cret"}
        self.process = spring_peers.config_server(self.files, settings=settings, port=self.port)


class InRegistry(Centre):
    def __init__(self, folder: pathlib.Path, registry: registries.Registry, url: str, **variables: str) -> None:
        super().__init__(folder)
        self.registry = registry
        self.url = url.format(registry.ports[0])
        self.variables = {name: value.format(registry.ports[0]) for name, value in variables.items()}

    def start(self) -> None:
        self.registry.folder.mkdir(exist_ok=True)
        self.registry.start(0)
        self.process = self.registry.members[0]

    def kill(self) -> None:
        self.registry.stack.close()
        shutil.rmtree(self.registry.folder, ignore_errors=True)


def named(name: str, folder: pathlib.Path) -> Centre:
    if name == "etcd":
        return InRegistry(folder, registries.named("embedded"), "etcd://?", SKERRY_ETCD="http://127.0.0.1:{}")
    if name == "consul":
        return InRegistry(folder, registries.named("consul_acl"), "consul://127.0.0.1:{}?timeout=2s",
                          CONSUL_HTTP_TOKEN=registries.MASTER_TOKEN)
    if name.endswith("nacos"):
        return InRegistry(folder, (RNacos if name == "rnacos" else FakeNacos)("s3cret"), "nacos://127.0.0.1:{}?",
                          NACOS_USERNAME="nacos", NACOS_PASSWORD="s3cret")
    return {"files": Centre, "spring": ConfigServer}[name](folder)
