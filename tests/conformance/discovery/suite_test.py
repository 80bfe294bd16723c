# SPDX-License-Identifier: Apache-2.0
"""Services, the gateway, `skerry dev` and `skerry ctl` on the registry that SKERRY_TEST_REGISTRY names. The programs
get only its URL."""

import json
import os
import re
import signal

import registries
import spring_registries
from harness import DiscoveryTest, answers, peers, reaches, running, standalone

KIND = os.environ.get("SKERRY_TEST_REGISTRY", "embedded")
FAST = ("--check-interval-ms", "1000" if KIND.startswith("consul") else "200")


class Suite(DiscoveryTest):
    registry: registries.Registry

    @classmethod
    def setUpClass(cls) -> None:
        if "etcd" in KIND:
            # Real servers take a minute each, so they all wait until `./dev conformance` has fetched its peers.
            peers.program("consul")
        cls.registry = cls.enterClassContext(spring_registries.named(KIND) or registries.named(KIND))
        cls.variables = cls.registry.variables

    def checker(self) -> standalone.Program | None:
        """Consul's agents run the checks themselves, and so do the callers on Nacos and Eureka."""
        if not self.registry.needs_checker:
            return None
        return self.start(standalone.binary("skerry"), "ctl", "instances", "check", **self.variables)

    def test_an_instance_is_listed_with_its_traits_until_it_stops(self) -> None:
        metadata = {"team": "blue", "git.sha": "é" * 400}
        one = self.instance("traits", "a", "--service-version", "1.10", "--zone", "z1", "--weight", "3",
                            "--tags", "x, y", "--metadata", json.dumps(metadata))
        self.wait_for_instance("traits", "a", version="1.10", zone="z1", weight=3, tags=["x", "y"], metadata=metadata,
                               persistent=False, state="healthy", admin_address=one.admin.removeprefix("http://"))
        self.assertRegex(self.ctl("services"), r"traits +1 +1 +0 +1\.10 +least_request")
        self.assertRegex(self.ctl("instances", "list", "--tags", "y"), r"traits +a +\S+ +1\.10 +z1 +3 +x,y +healthy")
        self.assertEqual(self.ctl("instances", "list", "traits", "--zone", "z2"), "no instances\n")
        self.assertIn("is ephemeral", self.try_ctl("instances", "deregister", "traits", "a").stderr)
        self.assertIn("choose another id", self.try_ctl("instances", "register", "traits", "a", "127.0.0.1:1").stderr)
        self.assertIn("has no instance b", self.try_ctl("instances", "drain", "traits", "b").stderr)
        self.assertEqual(one.stop(), 0)
        running.wait_until("the instance is gone", lambda: self.ctl("instances", "list", "traits") == "no instances\n")

    def test_callers_and_the_gateway_follow_the_balancing_policy(self) -> None:
        slow, *_ = [self.instance("lb", name, "--zone", zone) for name, zone in (("a", "z1"), ("b", "z2"), ("c", "z2"))]
        ways = [(self.instance("caller", "lb-caller", "--zone", "z1"), "/call/lb"),
                (self.gateway("lb", "--zone", "z1"), "/id")]

        def settles(expected: dict[str, int]) -> None:
            for way in ways:
                running.wait_until(f"{expected}", lambda way=way: answers(*way, sum(expected.values())) == expected)

        self.ctl("instances", "weight", "lb", "a", "4")
        self.ctl("services", "balance", "lb", "weighted")
        settles({"a": 20, "b": 5, "c": 5})
        self.ctl("services", "balance", "lb", "round_robin")
        settles({"a": 10, "b": 10, "c": 10})
        self.assertEqual(self.ctl("services", "balance", "lb", "--same-zone-first"),
                         "lb: round_robin, same zone first\n")
        settles({"a": 30})
        self.ctl("instances", "weight", "lb", "a", "default")
        self.ctl("services", "balance", "lb", "consistent_hash", "--any-zone",
                 "--hash-key", "user", "--hash-header", "x-user")

        def homes() -> list[set[str]]:
            return [{*answers(*ways[0], 2, baggage=f"user={user}"), *answers(*ways[1], 2, **{"x-user": str(user)})}
                    for user in range(12)]

        running.wait_until("each key has one instance, and each instance some keys",
                           lambda: {"".join(home) for home in homes()} == {"a", "b", "c"})
        slow.get("/be/slow")
        self.ctl("services", "balance", "lb", "least_latency")
        for way in ways:
            reaches(*way, "b", "c")
        self.assertEqual(self.try_ctl("services", "balance", "lb", "fastest").returncode, 2)
        self.assertEqual(self.ctl("services", "balance", "lb", "--reset"), "lb: least_request\n")

    def test_a_drain_outlasts_a_new_registration(self) -> None:
        first, _ = self.instance("drain", "a"), self.instance("drain", "b")
        caller = self.instance("caller", "drain-caller")
        reaches(caller, "/call/drain", "a", "b")
        self.ctl("instances", "drain", "drain", "a", "--reason", "disk swap")
        reaches(caller, "/call/drain", "b")
        first.stop()
        self.instance("drain", "a", "--service-version", "2")
        self.wait_for_instance("drain", "a", version="2", state="drained", drain_reason="disk swap")
        self.assertEqual(set(answers(self.gateway("drain"), "/id", 24) + answers(caller, "/call/drain", 24)), {"b"})
        self.ctl("instances", "undrain", "drain", "a")
        reaches(caller, "/call/drain", "a", "b")

    def test_health_checks_say_why_an_instance_gets_no_calls(self) -> None:
        self.checker()
        servers = {kind: self.unregistered(kind) for kind in ("http", "tcp", "grpc", "plain")}
        for kind, (_, address) in servers.items():
            check = ("--check", kind, *FAST) if kind != "plain" else ()
            self.ctl("instances", "register", "checked", kind, address, *check)
        caller = self.instance("caller", "check-caller")
        self.ctl("services", "balance", "checked", "round_robin")
        reaches(caller, "/call/checked", *servers)
        servers["http"][0].get("/be/unfit")
        servers["grpc"][0].get("/be/unfit")
        servers["tcp"][0].close()
        for kind, reason in (("http", r"HTTP.* failed: .*503.*fit"), ("tcp", r"(?i)TCP.* failed: .*refused"),
                             ("grpc", r"gRPC.* failed: .*(NOT_SERVING|didn't report service healthy)")):
            found = self.wait_for_instance("checked", kind, healthy=False, persistent=True)
            self.assertRegex(found["health_reason"], reason)
        self.assertRegex(self.ctl("instances", "show", "checked", "http"), r"state +unhealthy\nhealth +HTTP")
        reaches(caller, "/call/checked", "plain")
        servers["http"][0].get("/be/fit")
        self.ctl("instances", "deregister", "checked", "plain")
        reaches(caller, "/call/checked", "http")
        for kind in ("http", "tcp", "grpc"):
            self.ctl("instances", "deregister", "checked", kind)

    def test_a_ttl_check_needs_heartbeats_and_another_checker_takes_over(self) -> None:
        self.ctl("instances", "register", "ttl", "a", "127.0.0.1:1", "--check", "ttl", "--check-interval-ms", "1500")
        # Consul lists a new reason minutes late unless the state changes too, so this one must not expire by itself.
        self.ctl("instances", "register", "ttl", "b", "127.0.0.1:2", "--check", "ttl", "--check-interval-ms", "600000")
        first = self.checker()
        self.assertRegex(self.wait_for_instance("ttl", "a", healthy=False)["health_reason"], "TTL failed")
        if first:
            self.checker()
            first.close()

        def shows(name: str, reason: str, *options: str) -> bool:
            self.ctl("instances", "heartbeat", "ttl", name, *options)
            return bool(re.search(reason, self.listed("ttl")[name]["health_reason"]))

        self.wait_for_instance("ttl", "b")
        running.wait_until("the heartbeats count", lambda: shows("a", "TTL passed") and shows("b", "TTL passed"))
        running.wait_until("the problem is shown", lambda: shows("b", "TTL failed.*disk full", "--fail", "disk full"))
        for name in "ab":
            self.ctl("instances", "deregister", "ttl", name)

    def test_a_killed_instance_costs_at_most_one_call_and_expires(self) -> None:
        victim, _ = self.instance("killed", "a"), self.instance("killed", "b")
        ways = [(self.instance("caller", "kill-caller"), "/call/killed"), (self.gateway("killed"), "/id")]
        for way in ways:
            reaches(*way, "a", "b")
        victim.close()
        for way in ways:
            self.assertGreaterEqual(answers(*way, 100)["b"], 99)
        running.wait_until("the instance has expired", lambda: set(self.listed("killed")) == {"b"})

    def test_instances_of_other_tools_are_found_and_kept_while_only_their_entries_expire(self) -> None:
        (_, address), (lost, lost_address) = self.unregistered("other"), self.unregistered("lost")
        caller = self.instance("caller", "foreign-caller")
        self.registry.register("foreign", "other", address)
        self.wait_for_instance("foreign", "other", address=address, version="7", tags=["foreign"], persistent=True)
        reaches(caller, "/call/foreign", "other")
        if isinstance(self.registry, spring_registries.Nacos):
            # There, an expiry looks like going offline in the console, which must end the calls (spring_test.py).
            return

        def is_called() -> bool:
            self.registry.register("silent", "lost", lost_address, expiring=True)
            return caller.get("/call/silent").body == b"lost"

        running.wait_until("the instance is called", is_called)
        running.wait_until("its entry has expired", lambda: self.ctl("instances", "list", "silent") == "no instances\n")
        self.assertEqual(answers(caller, "/call/silent", 24), {"lost": 24})
        logged = len(caller.output())
        lost.close()

        def is_dropped() -> bool:
            return caller.get("/call/silent").status == 503 and "no endpoint for silent" in caller.output()[logged:]

        running.wait_until("the dead instance is dropped", is_dropped)

    def test_a_service_and_a_gateway_start_during_an_outage(self) -> None:
        self.instance("kept", "a")
        caller = self.instance("caller", "early", "--data", "caller")
        gateway = self.gateway("kept", "--registry-cache", "gateway.json")
        reaches(caller, "/call/kept", "a")
        for file in (self.folder / "caller/registry-cache.json", self.folder / "gateway.json"):
            running.wait_until(f"{file} has it", lambda file=file: file.exists() and "/kept/a" in file.read_text())
        gateway.close()
        with self.registry.killed(*range(self.registry.size)):
            self.assertEqual(answers(caller, "/call/kept", 5), {"a": 5})
            late = self.launch("caller", "late", "--data", "caller")
            self.assertEqual(answers(late, "/call/kept", 5), {"a": 5})
            self.assertEqual(answers(self.gateway("kept", "--registry-cache", "gateway.json"), "/id", 5), {"a": 5})
        self.instance("kept", "b")
        reaches(late, "/call/kept", "a", "b")

    def test_skerry_dev_and_its_dashboard_use_the_registry(self) -> None:
        self.registry.register("outside", "x", self.unregistered("x")[1])
        (self.folder / "skerry.yaml").write_text(f"""
platform: {{registry: "{self.variables["SKERRY_REGISTRY"]}"}}
gateway: {{routes: [{{path_prefix: /call, service: peer}}]}}
services:
  - {{name: peer, program: discovery-peer, version: 1.10, zone: z1, weight: 2, tags: [x, y], metadata: {{k: "a,b"}},
      check: {{kind: http, interval_ms: 1000}}}}
""")
        environment = self.variables | {"SKERRY_REGISTRY": ""}
        with running.Running(self.folder / "skerry.yaml", running.EndToEnd.binaries, environment=environment) as dev:
            self.assertEqual(dev.request("GET", "/call/outside").body, b"x")
            name = next(iter(self.listed("peer")))
            self.wait_for_instance("peer", name, version="1.10", zone="z1", weight=2, tags=["x", "y"],
                                   metadata={"k": "a,b"})
            running.wait_until("the check has run", lambda: "passed" in self.listed("peer")[name]["health_reason"])
            shown = dev.request("GET", "/api/registry/services", to="dashboard").json["services"]
            self.assertLessEqual({"gateway", "outside", "peer"}, {service["name"] for service in shown})
            found = self.try_ctl("services", "--data", str(dev.data), SKERRY_REGISTRY="", SKERRY_ETCD="")
            self.assertIn("outside", found.stdout, found.stderr)

    if KIND.endswith("_cluster"):
        def test_calls_and_registrations_outlast_the_loss_of_each_member(self) -> None:
            self.instance("ha", "first")
            caller = self.instance("caller", "ha-caller")
            self.ctl("services", "balance", "ha", "round_robin")
            for member in range(self.registry.size):
                with self.registry.killed(member):
                    added = self.instance("ha", f"new-{member}")
                    reaches(caller, "/call/ha", "first", f"new-{member}")
                    added.stop()
                    reaches(caller, "/call/ha", "first")
            frozen = self.registry.members[0]
            frozen.send_signal(signal.SIGSTOP)
            try:
                self.instance("ha", "last")
                reaches(caller, "/call/ha", "first", "last")
            finally:
                frozen.send_signal(signal.SIGCONT)
                self.registry.start()

    if KIND == "consul_acl":
        def test_a_missing_or_wrong_token_is_refused_without_being_logged(self) -> None:
            for token in ("", "0b0e5a52-6f3c-4c59-9a53-000000000bad"):
                refused = self.launch("denied", "a", CONSUL_HTTP_TOKEN=token)
                self.assertEqual(refused.wait(), 1)
                self.assertIn("check the ACL token", refused.output())
                self.assertNotIn("0b0e5a52", refused.output())
            (self.folder / "token").write_text(self.variables["CONSUL_HTTP_TOKEN"] + "\r\n")
            self.instance("allowed", "a", "--registry", self.variables["SKERRY_REGISTRY"] + "?token_file=token",
                          CONSUL_HTTP_TOKEN="")


if __name__ == "__main__":
    running.main()
