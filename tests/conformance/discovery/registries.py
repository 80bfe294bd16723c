# SPDX-License-Identifier: Apache-2.0
"""Registries on free loopback ports: the embedded one, etcd and Consul, with one member or three."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any, Self

from harness import ROOT, peers, running, standalone

NEWEST_ETCD = pathlib.Path(os.environ.get("ETCD_PROGRAMS", ROOT / "build/etcd-clients/bin")) / "etcd"
MASTER_TOKEN = "0b0e5a52-6f3c-4c59-9a53-000000000001"
# The policy in docs/operate/discovery.md.
POLICY = """service_prefix "" { policy = "write" }
node_prefix "" { policy = "read" }
key_prefix "skerry/discovery/" { policy = "write" }"""


def required(program: str) -> str:
    found = shutil.which(program)
    if found is None:
        print(f"skipped: {program} is missing; ./dev conformance fetches it")
        sys.exit(running.SKIPPED)
    return found


class Registry:
    needs_checker = True

    def __init__(self, size: int) -> None:
        self.size = size
        self.stack = contextlib.ExitStack()
        self.folder = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory(prefix="skerry-registry-")))
        ports = running.free_ports(3 * size)
        self.ports, self.peer_ports, self.gossip_ports = ports[::3], ports[1::3], ports[2::3]
        self.members: dict[int, standalone.Program] = {}
        self.variables: dict[str, str] = {}

    def command(self, member: int) -> list[str]:
        raise NotImplementedError

    def works(self, member: int) -> bool:
        raise NotImplementedError

    def register(self, service: str, name: str, address: str, expiring: bool = False) -> None:
        """Registers an instance with the registry's own tool. An expiring one never sends a heartbeat."""
        raise NotImplementedError

    def url(self, member: int) -> str:
        return f"http://127.0.0.1:{self.ports[member]}"

    def launch(self, member: int) -> None:
        self.members[member] = standalone.Program(self.command(member), self.folder / f"{member}.log", {})
        self.stack.callback(self.members[member].close)

    def start(self, *members: int) -> None:
        for member in members:
            self.launch(member)
        for member in range(self.size):
            running.wait_until(f"member {member} works", lambda member=member: self.answers(member))

    def answers(self, member: int) -> bool:
        self.members[member].assert_running()
        with contextlib.suppress(OSError):
            return self.works(member)
        return False

    @contextlib.contextmanager
    def killed(self, *members: int) -> Iterator[None]:
        for member in members:
            self.members[member].close()
        try:
            yield
        finally:
            self.start(*members)

    def __enter__(self) -> Self:
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self.stack)
            self.start(*range(self.size))
            self.prepare()
            on_failure.pop_all()
        return self

    def prepare(self) -> None:
        self.variables = {"SKERRY_REGISTRY": ",".join(self.url(member) for member in range(self.size))}

    def __exit__(self, *_: object) -> None:
        self.stack.close()


class Etcd(Registry):
    def __init__(self, size: int, program: str | None) -> None:
        """Without a program, runs `skerry etcd`."""
        self.program = program and required(program)
        required("etcdctl")
        super().__init__(size)

    def command(self, member: int) -> list[str]:
        if not self.program:
            return [standalone.binary("skerry"), "etcd", "--data", "data", "--listen", f"127.0.0.1:{self.ports[0]}"]
        urls = [f"http://127.0.0.1:{port}" for port in self.peer_ports]
        return [self.program, "--name", f"m{member}", "--data-dir", f"m{member}",
                "--listen-client-urls", self.url(member), "--advertise-client-urls", self.url(member),
                "--listen-peer-urls", urls[member], "--initial-advertise-peer-urls", urls[member],
                "--initial-cluster", ",".join(f"m{i}={url}" for i, url in enumerate(urls))]

    def works(self, member: int) -> bool:
        return running.request(self.url(member), "POST", "/v3/kv/range", {"key": "AA=="}).status == 200

    def register(self, service: str, name: str, address: str, expiring: bool = False) -> None:
        lease = ["--lease", running.etcdctl(self.url(0), "lease", "grant", "3").split()[1]] if expiring else []
        value = json.dumps({"id": name, "service": service, "address": address, "version": "7", "tags": ["foreign"]})
        running.etcdctl(self.url(0), "put", *lease, f"/skerry/services/public/{service}/{name}", value)


class Consul(Registry):
    needs_checker = False

    def __init__(self, size: int, acl: bool = False) -> None:
        self.program = peers.program("consul")
        self.acl = acl
        super().__init__(size)

    def command(self, member: int) -> list[str]:
        settings: dict[str, Any] = {
            "server": True, "bootstrap_expect": self.size, "node_name": f"m{member}", "data_dir": f"m{member}",
            "disable_update_check": True, "performance": {"raft_multiplier": 1}, "bind_addr": "127.0.0.1",
            "retry_interval": "1s", "retry_join": [f"127.0.0.1:{port}" for port in self.gossip_ports],
            "ports": {"http": self.ports[member], "server": self.peer_ports[member],
                      "serf_lan": self.gossip_ports[member], "serf_wan": -1, "dns": -1}}
        if self.acl:
            tokens = {"master": MASTER_TOKEN, "agent": MASTER_TOKEN}
            settings["acl"] = {"enabled": True, "default_policy": "deny", "enable_token_persistence": True,
                               "tokens": tokens}
        (self.folder / f"m{member}.json").write_text(json.dumps(settings))
        return [self.program, "agent", f"-config-file=m{member}.json"]

    def put(self, member: int, path: str, body: object) -> running.Answer:
        headers = {"x-consul-token": MASTER_TOKEN} if self.acl else {}
        return running.request(self.url(member), "PUT", path, body, headers)

    def works(self, member: int) -> bool:
        return self.put(member, "/v1/kv/probe", "1").status == 200

    def prepare(self) -> None:
        self.variables = {"SKERRY_REGISTRY": "consul://" + ",".join(f"127.0.0.1:{port}" for port in self.ports)}
        if self.acl:
            policy = {"Name": "skerry", "Rules": POLICY}
            running.wait_until("ACLs work", lambda: self.put(0, "/v1/acl/policy", policy).status == 200)
            token = self.put(0, "/v1/acl/token", {"Policies": [{"Name": "skerry"}]}).json["SecretID"]
            self.variables["CONSUL_HTTP_TOKEN"] = token

    def register(self, service: str, name: str, address: str, expiring: bool = False) -> None:
        host, port = address.split(":")
        definition = {"id": name, "name": service, "address": host, "port": int(port), "tags": ["foreign"],
                      "meta": {"version": "7"}}
        if expiring:
            body = definition | {"Checks": [{"CheckID": f"alive:{name}", "TTL": "3s", "Status": "passing"}]}
            assert self.put(0, "/v1/agent/service/register", body).status == 200
            return
        (self.folder / "service.json").write_text(json.dumps({"service": definition}))
        subprocess.run([self.program, "services", "register", "-http-addr", self.url(0), self.folder / "service.json"],
                       env=self.variables, check=True, capture_output=True, timeout=running.LIMIT_SECONDS)


def named(name: str) -> Registry:
    size = 3 if name.endswith("_cluster") else 1
    if name.startswith("consul"):
        return Consul(size, acl=name == "consul_acl")
    programs = {"embedded": None, "etcd": "etcd", "newest_etcd": str(NEWEST_ETCD)}
    return Etcd(size, programs[name.removesuffix("_cluster")])
