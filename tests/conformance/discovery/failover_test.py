# SPDX-License-Identifier: Apache-2.0
"""Services on a cluster of Eureka or r-nacos, as SKERRY_TEST_REGISTRY says, whose members die or freeze."""

import contextlib
import os
import signal
from pathlib import Path

import spring_registries
from harness import DiscoveryTest, answers, reaches, running, standalone
from registries import Registry

KIND = os.environ.get("SKERRY_TEST_REGISTRY", "rnacos_failover")
IS_EUREKA = KIND.startswith("eureka")


def remote_ports(program: standalone.Program) -> set[int]:
    files = set()
    for descriptor in Path(f"/proc/{program.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            files.add(str(descriptor.readlink()))
    rows = (line.split() for line in Path("/proc/net/tcp").read_text(encoding="ascii").splitlines())
    return {int(row[2].split(":")[1], 16) for row in rows if f"socket:[{row[9]}]" in files}


class Failover(DiscoveryTest):
    registry: Registry

    @classmethod
    def setUpClass(cls) -> None:
        cls.registry = cls.enterClassContext(spring_registries.named(KIND))
        cls.variables = cls.registry.variables

    def member_of(self, program: standalone.Program) -> int:
        if IS_EUREKA:
            return 0
        ports = [port + spring_registries.nacos_peers.GRPC_OFFSET for port in self.registry.ports]
        used = running.wait_until("it has a session", lambda: remote_ports(program).intersection(ports))
        return ports.index(used.pop())

    def wait_for_listing(self, service: str, names: str, without: int | None = None) -> None:
        """Waits until each member lists exactly these instances, whose names are single letters."""
        for member in set(range(self.registry.size)) - {without}:
            url = self.registry.url(member).replace("http", "eureka" if IS_EUREKA else "nacos")
            running.wait_until(f"{url} lists {names}",
                               lambda url=url: set(self.listed(service, SKERRY_REGISTRY=url)) == set(names))

    def test_calls_registrations_and_drains_outlast_a_dead_member(self) -> None:
        caller, _ = self.instance("dead", "a"), self.instance("dead", "b")
        self.wait_for_listing("dead", "ab")
        self.ctl("instances", "drain", "dead", "b")
        # Members pass changes on in order, so all that list this one have the drain.
        self.instance("dead", "c")
        self.wait_for_listing("dead", "abc")
        reaches(caller, "/call/dead", "a", "c")
        with self.registry.killed(self.member_of(caller)):
            self.instance("dead", "d")
            self.assertLessEqual(set(answers(caller, "/call/dead", 24)), set("acd"))
            reaches(caller, "/call/dead", *"acd")
        self.wait_for_listing("dead", "abcd")
        self.wait_for_instance("dead", "b", state="drained")

    def test_instances_come_and_go_while_a_member_is_frozen(self) -> None:
        caller, leaving = self.instance("frozen", "a"), self.instance("frozen", "b")
        reaches(caller, "/call/frozen", "a", "b")
        self.wait_for_listing("frozen", "ab")
        member = self.member_of(caller)
        self.registry.members[member].send_signal(signal.SIGSTOP)
        try:
            self.assertEqual(leaving.stop(), 0)
            self.instance("frozen", "c")
            reaches(caller, "/call/frozen", "a", "c")
            if not IS_EUREKA:
                caller.wait_until("it has moved", lambda: caller.output().count('"registered"') > 1)
            self.wait_for_listing("frozen", "ac", without=member)
        finally:
            self.registry.members[member].send_signal(signal.SIGCONT)
        self.instance("frozen", "d")
        self.wait_for_listing("frozen", "acd")


if __name__ == "__main__":
    running.main()
