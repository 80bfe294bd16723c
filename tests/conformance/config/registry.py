# SPDX-License-Identifier: Apache-2.0
"""A registry of one or three members on free loopback ports. Tests know only its URL and how to break it."""

import json
import pathlib
import shutil
import subprocess
import tempfile

import running
import standalone
from running import wait_until


class Registry:
    def __init__(self, etcd: str | None, size: int) -> None:
        """`etcd` is the path of a real etcd, or None for the embedded registry."""
        self.etcd = etcd
        self.folder = tempfile.TemporaryDirectory(prefix="skerry-config-")
        ports = running.free_ports(2 * size)
        self.urls = [f"http://127.0.0.1:{port}" for port in ports[:size]]
        self.peers = [f"http://127.0.0.1:{port}" for port in ports[size:]]
        self.url = ",".join(self.urls)
        self.members: dict[int, standalone.Program] = {}

    def command(self, member: int) -> list[str]:
        url, peer = self.urls[member], self.peers[member]
        if self.etcd is None:
            return [standalone.binary("skerry"), "etcd", "--data", "data", "--listen", url.removeprefix("http://")]
        return [self.etcd, "--name", f"m{member}", "--data-dir", f"data{member}", "--listen-client-urls", url,
                "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", ",".join(f"m{i}={address}" for i, address in enumerate(self.peers)),
                "--heartbeat-interval", "50", "--election-timeout", "500"]

    def start(self) -> None:
        """Starts the members that are not running, and waits until all answer."""
        for member in range(len(self.urls)):
            if member not in self.members:
                log = pathlib.Path(self.folder.name, f"{member}.log")
                self.members[member] = standalone.Program(self.command(member), log, {})
        wait_until("the registry is healthy", self.is_healthy)

    def is_healthy(self) -> bool:
        for program in self.members.values():
            program.assert_running()
        try:
            return all(running.request(url, "GET", "/health").status == 200 for url in self.urls)
        except OSError:
            return False

    def etcdctl(self, *words: str) -> str:
        return str(running.etcdctl(self.url, "--command-timeout=30s", *words))

    def snapshot(self) -> bytes:
        path = pathlib.Path(self.folder.name, "snapshot.db")
        # A read makes this member catch up.
        running.etcdctl(self.urls[0], "get", "any")
        running.etcdctl(self.urls[0], "snapshot", "save", str(path))
        return path.read_bytes()

    def leader(self) -> int | None:
        try:
            statuses = json.loads(self.etcdctl("endpoint", "status", "-w", "json"))
        except subprocess.CalledProcessError:
            return None
        leaders = [entry["Endpoint"] for entry in statuses
                   if entry["Status"].get("leader") == entry["Status"]["header"]["member_id"]]
        return self.urls.index(leaders[0]) if leaders else None

    def kill_leader(self) -> None:
        (leader,) = wait_until("a leader", lambda: [found for found in [self.leader()] if found is not None])
        self.members.pop(leader).close()

    def kill(self) -> None:
        while self.members:
            self.members.popitem()[1].close()

    def wipe(self) -> None:
        self.kill()
        for data in pathlib.Path(self.folder.name).glob("data*"):
            shutil.rmtree(data)

    def close(self) -> None:
        self.kill()
        self.folder.cleanup()
