# SPDX-License-Identifier: Apache-2.0
"""Skerry beside a Spring Boot service on the Nacos or Eureka that SKERRY_TEST_REGISTRY names, and their faults."""

import json
import os
import signal
import statistics
import sys
import time
import types
from typing import Any
from xml.etree import ElementTree

import spring_registries
from harness import DiscoveryTest, answers, reaches, running, standalone
from spring_registries import spring_peers

KIND = os.environ.get("SKERRY_TEST_REGISTRY", "fake_nacos_spring")
IS_EUREKA = KIND.startswith("eureka")


class AmongSpring(DiscoveryTest):
    registry: Any

    @classmethod
    def setUpClass(cls) -> None:
        spring_peers.require()
        cls.registry = cls.enterClassContext(spring_registries.named(KIND))
        cls.variables = cls.registry.variables

    def spring(self, name: str) -> spring_peers.Spring:
        settings: dict[str, object] = {"spring.application.name": name,
                                       "spring.cloud.loadbalancer.cache.enabled": False,
                                       "spring.cloud.loadbalancer.retry.enabled": False}
        if IS_EUREKA:
            settings |= {"eureka.client.service-url.defaultZone": f"{self.registry.url(0)}/eureka/",
                         "eureka.client.registry-fetch-interval-seconds": 1,
                         "eureka.instance.metadata-map.zone": "east", "eureka.instance.metadata-map.weight": 3}
        else:
            own = {"username": "nacos", "password": self.registry.password, "discovery.cluster-name": "east",
                   "discovery.weight": 3, "server-addr": f"127.0.0.1:{self.registry.ports[0]}"}
            settings |= {f"spring.cloud.nacos.{key}": value for key, value in own.items()}
            settings["spring.config.import"] = "optional:nacos:billing.properties"
        return self.enterContext(spring_peers.Spring("peer.Caller", ["eureka" if IS_EUREKA else "nacos"], settings))

    def test_spring_and_skerry_call_each_other_and_respect_drains(self) -> None:
        metadata = {"team": "蓝", "k8s.io/name": "x" * 2000}
        first = self.instance("order", "a", "--zone", "west", "--metadata", json.dumps(metadata))
        second = self.instance("order", "b")
        billing = self.spring("billing")
        java: Any = types.SimpleNamespace(get=lambda path: running.request(billing.url, "GET", path))
        reaches(java, "/call/order", "a", "b")
        seen = {one["metadata"]["skerry_id"]: one["metadata"] for one in json.loads(billing.get("/instances/order"))}
        self.assertEqual((seen["a"]["team"], seen["a"]["zone"]), ("蓝", "west"))
        self.wait_for_instance("order", "a", metadata=metadata)
        reaches(second, "/call/billing", "spring")
        reaches(self.gateway("billing", protocol="http1"), "/id", "spring")
        (name, listed), = self.listed("billing").items()
        self.assertEqual((listed["zone"], listed["weight"], listed["persistent"]), ("east", 3, False))
        self.ctl("instances", "drain", "billing", name)
        reaches(second, "/call/billing", "503")
        self.ctl("instances", "undrain", "billing", name)
        reaches(second, "/call/billing", "spring")

        self.ctl("instances", "drain", "order", "a")
        reaches(java, "/call/order", "b")
        first.stop()
        self.instance("order", "a")
        self.instance("order", "c")
        reaches(java, "/call/order", "b", "c")
        self.ctl("instances", "undrain", "order", "a")
        reaches(java, "/call/order", "a", "b", "c")
        if KIND.startswith("fake"):
            self.registry.administer("ConfigPublishRequest", dataId="billing.properties", group="DEFAULT_GROUP",
                                     content="rate=7")
            running.wait_until("Java's client follows the document", lambda: billing.get("/property/rate") == "7")

    def test_the_sidecar_and_the_collector_need_only_the_url(self) -> None:
        (self.folder / "id").write_text("python")
        port = str(running.free_ports(1)[0])
        sidecar = self.start(standalone.binary("skerry"), "sidecar", "--service", "files", "--api-port", port, "--",
                             sys.executable, "-m", "http.server", "--bind", "127.0.0.1", "${PORT}", **self.variables)
        sidecar.url = f"http://127.0.0.1:{port}"
        query = running.free_address()
        collector = self.server("collector", "--data", "collector", "--listen-http", "127.0.0.1:0",
                                "--listen-query", query, **self.variables)
        collector.url = f"http://{query}"
        caller = self.instance("scraped", "a")
        reaches(caller, "/call/files", "python")
        reaches(sidecar, "/call/scraped/id", "a")
        target = caller.admin.removeprefix("http://").encode()
        collector.wait_until("the collector has the target", lambda: target in collector.get("/api/v1/http_sd").body)
        self.assertEqual(sidecar.stop(), 0)
        running.wait_until("the sidecar has left", lambda: self.ctl("instances", "list", "files") == "no instances\n")

    def test_a_name_with_capitals_is_called_in_lower_case(self) -> None:
        self.registry.register("userService", "x", self.unregistered("x")[1])
        reaches(self.instance("speller", "a"), "/call/userService", "x")
        reaches(self.gateway("userservice"), "/id", "x")

    def test_calls_outlast_a_frozen_server_and_an_empty_restart(self) -> None:
        target = self.instance("kept", "a")
        caller = self.instance("keeper", "keeper")
        reaches(caller, "/call/kept", "a")

        def calls_until(program: standalone.Program, text: str, start: int) -> None:
            def is_logged() -> bool:
                self.assertEqual(caller.get("/call/kept").body, b"a")
                return text in program.output()[start:]

            program.wait_until(f"it logs {text}", is_logged)

        frozen = self.registry.members[0]
        frozen.send_signal(signal.SIGSTOP)
        try:
            calls_until(caller, "using the last known instances", 0)
            calls_until(target, '"not registered"', 0)
            logged = len(target.output())
        finally:
            frozen.send_signal(signal.SIGCONT)
        calls_until(target, '"registered"', logged)
        logged = len(target.output())
        with self.registry.killed(0):
            calls_until(target, '"not registered"', logged)
        calls_until(target, '"registered"', logged)
        self.wait_for_instance("kept", "a")
        self.instance("kept", "b")
        reaches(caller, "/call/kept", "a", "b")

    if IS_EUREKA:
        def test_deltas_agree_with_their_checksum(self) -> None:
            caller = self.instance("delta", "a")
            reaches(caller, "/call/delta", "a")
            self.instance("delta", "down", "--weight", "0")
            self.instance("delta", "gone").stop()
            log = self.registry.folder / "access_log.log"
            before = len(log.read_text())
            running.wait_until("five deltas need no full listing",
                               lambda: log.read_text()[before:].split("GET /eureka/apps ")[-1].count("/delta ") >= 5)

        def test_checks_find_the_dead_instance_that_self_preservation_keeps(self) -> None:
            victim, _ = self.instance("preserved", "a", "--metadata", "a/b=<"), self.instance("preserved", "b")
            victim.close()
            self.assertRegex(self.wait_for_instance("preserved", "a", healthy=False)["health_reason"], "TCP .*refused")
            self.assertEqual(answers(self.gateway("preserved"), "/id", 24), {"b": 24})
            ElementTree.fromstring(self.registry.send("GET", "", accept="application/xml").body)

        def test_a_dead_instance_gets_no_calls_when_another_service_takes_its_address(self) -> None:
            address = running.free_address()
            victim, caller = self.instance("former", "a", "--listen", address), self.instance("former", "b")
            reaches(caller, "/call/former", "a", "b")
            victim.close()
            self.instance("newcomer", "c", "--listen", address)
            for way in ((self.gateway("former"), "/id"), (caller, "/call/former")):
                reaches(*way, "b")
            reaches(caller, "/call/newcomer", "c")

        def test_an_instance_replaces_its_predecessor_from_a_host_with_a_faster_clock(self) -> None:
            self.instance("skewed", "a").close()
            entry = self.registry.send("GET", "/SKEWED/skewed:a").json
            entry["instance"]["lastDirtyTimestamp"] = str(int(entry["instance"]["lastDirtyTimestamp"]) + 3_600_000)
            self.assertEqual(self.registry.send("POST", "/SKEWED", entry).status, 204)
            successor = self.instance("skewed", "a")
            self.assertEqual(f"http://{self.listed('skewed')['a']['address']}", successor.url)

        def test_mutual_tls_with_the_server(self) -> None:
            cert, key = self.certificate("eureka")
            ssl = {"certificate": cert, "certificate-private-key": key, "trust-certificate": cert,
                   "client-auth": "need"}
            server = self.enterContext(spring_peers.eureka_server({f"server.ssl.{k}": v for k, v in ssl.items()}))
            url = f"eureka+https://{server.address}?refresh_interval=300ms"
            identity = f"&cert_file={cert}&key_file={key}"
            caller = self.instance("secret", "a", "--registry", f"{url}&ca_file={cert}{identity}")
            reaches(caller, "/call/secret", "a")
            for wrong, reason in ((url + identity, "certificate"), (f"{url}&ca_file={cert}", "Eureka at"),
                                  (url.replace("+https", ""), "requires TLS")):
                self.assertIn(reason, self.try_ctl("services", "--registry", wrong).stderr)

        def test_the_check_in_the_url_spares_skerry_and_uses_tls_on_a_secure_port(self) -> None:
            self.variables = {"SKERRY_REGISTRY": self.variables["SKERRY_REGISTRY"] + "&check=http:/id"}
            cert, key = self.certificate("mixed")
            self.instance("mixed", "own")
            other = self.instance("none", "other", "--registry", "none", "--tls-cert", cert, "--tls-key", key)
            self.registry.register("mixed", "other", other.url.removeprefix("http://"))
            entry = self.registry.send("GET", "/MIXED/other").json
            entry["instance"]["securePort"] = entry["instance"]["port"]
            self.registry.send("POST", "/MIXED", entry)
            self.assertRegex(self.listed("mixed")["own"]["health_reason"], "TCP .* passed")
            self.assertRegex(self.listed("mixed")["other"]["health_reason"], "HTTP .* passed")

        def test_an_override_is_a_drain_and_callers_renew_persistent_instances(self) -> None:
            self.ctl("instances", "register", "legacy", "x", self.unregistered("x")[1])
            caller = self.instance("renewer", "renewer")
            reaches(caller, "/call/legacy", "x")
            self.registry.send("PUT", "/LEGACY/legacy:x/status?value=OUT_OF_SERVICE")
            reaches(caller, "/call/legacy", "503")
            self.wait_for_instance("legacy", "x", state="drained", drain_reason="OUT_OF_SERVICE in Eureka")
            self.ctl("instances", "undrain", "legacy", "x")
            reaches(caller, "/call/legacy", "x")

            def renewed() -> int:
                entry = self.registry.send("GET", "/LEGACY/legacy:x").json["instance"]
                return entry["leaseInfo"]["lastRenewalTimestamp"]

            before = renewed()
            running.wait_until("the entry is renewed", lambda: renewed() > before)
            self.ctl("instances", "deregister", "legacy", "x")
            reaches(caller, "/call/legacy", "503")
    else:
        def test_a_missing_or_wrong_password_is_refused_without_being_logged(self) -> None:
            for user, password in (("", ""), ("nacos", "wr0ng")):
                refused = self.launch("denied", "a", NACOS_USERNAME=user, NACOS_PASSWORD=password)
                self.assertEqual(refused.wait(), 1)
                self.assertIn("check NACOS_USERNAME", refused.output())
                self.assertNotIn("wr0ng", refused.output())

        def test_going_offline_and_online_in_the_console_is_pushed(self) -> None:
            address = self.unregistered("x")[1]
            caller = self.instance("timer", "timer")
            delays = []
            for enabled in [True, False] * 10:
                began = time.monotonic()
                self.registry.put("switched", address, ephemeral=True, enabled=enabled)
                caller.wait_until("the change arrives",
                                  lambda on=enabled: (caller.get("/call/switched").status == 200) == on, 0.005)
                delays.append(1000 * (time.monotonic() - began))
            print(f"a change arrives after {statistics.median(delays):.0f} ms (median), at most {max(delays):.0f} ms")

    if KIND.startswith("fake"):
        def test_a_service_outlasts_a_login_that_is_refused_for_a_while(self) -> None:
            service = self.instance("locked", "a")
            reaches(service, "/call/locked", "a")
            self.registry.administer("SetPassword", password="other")
            try:
                self.registry.administer("ConnectResetRequest")
                service.wait_for("not registered.*cannot log in")
                self.assertEqual(answers(service, "/call/locked", 5), {"a": 5})
            finally:
                self.registry.administer("SetPassword", password=self.registry.password)
            self.wait_for_instance("locked", "a")


if __name__ == "__main__":
    running.main()
