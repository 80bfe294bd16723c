# SPDX-License-Identifier: Apache-2.0
"""The read-only registries: a file, CoreDNS, and the API server of Kubernetes."""

import json

from harness import DiscoveryTest, answers, peers, reaches, running
from kubernetes_api import KubernetesApi


class File(DiscoveryTest):
    def setUp(self) -> None:
        super().setUp()
        self.file = self.folder / "instances.yaml"
        self.variables = {"SKERRY_REGISTRY": f"file:{self.file}"}
        self.a, self.b = self.unregistered("a")[1], self.unregistered("b")[1]
        self.file.write_bytes(f"\ufeffservices:\r\n  web:\r\n    - {self.a}".encode())

    def test_follows_the_file_and_keeps_the_last_valid_list(self) -> None:
        caller, gateway = self.instance("caller", "c"), self.gateway("web")
        self.assertEqual(answers(caller, "/call/web", 3) + answers(gateway, "/id", 3), {"a": 6})
        self.file.write_text(f"services: {{web: [{{address: '{self.b}', wieght: 2}}]}}")
        caller.wait_for(r"services.web\[0\]: wieght")
        self.assertEqual(answers(caller, "/call/web", 3), {"a": 3})
        self.file.write_text(f"services: {{web: [{{address: '{self.b}', id: b, zone: z}}]}}")
        reaches(caller, "/call/web", "b")
        reaches(gateway, "/id", "b")
        self.assertEqual(self.listed("web")["b"]["zone"], "z")
        self.assertIn(f"edit {self.file}", self.try_ctl("instances", "register", "web", "c", self.a).stderr)
        self.assertIn("set --etcd", self.try_ctl("instances", "drain", "web", "b").stderr)

    def test_keeps_drains_and_health_in_etcd(self) -> None:
        self.variables["SKERRY_ETCD"] = self.server("etcd", "--data", "etcd").url
        check = {"kind": "http", "path": "/missing", "interval_ms": 100}
        bad = {"id": "bad", "address": self.a, "check": check}
        self.file.write_text(json.dumps({"services": {"web": [self.a, self.b, bad]}}))
        gateway = self.gateway("web")
        self.assertIn("status 404", self.wait_for_instance("web", "bad", healthy=False)["health_reason"])
        self.ctl("instances", "drain", "web", self.a)
        reaches(gateway, "/id", "b")

    def test_skerry_dev_runs_services_that_use_the_file(self) -> None:
        (self.folder / "skerry.yaml").write_text(json.dumps({
            "platform": {"registry": "file:instances.yaml"},
            "gateway": {"routes": [{"path_prefix": "/id", "service": "web"}]},
            "services": [{"name": "peer", "program": "discovery-peer"}]}))
        with running.Running(self.folder / "skerry.yaml", running.EndToEnd.binaries) as dev:
            running.wait_until("the route works", lambda: dev.request("GET", "/id").body == b"a")
            shown = dev.request("GET", "/api/registry/services", to="dashboard").json["services"]
            self.assertEqual([service["name"] for service in shown], ["web"])


class Dns(DiscoveryTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.program = peers.program("coredns")

    def publish(self, records: str) -> None:
        self.serial += 1
        (self.folder / "zone").write_text(f"$ORIGIN test.\n$TTL 1\n@ SOA ns admin {self.serial} 1 1 1 1\n"
                                          f"host A 127.0.0.1\n{records}\n")

    def test_follows_srv_and_a_records(self) -> None:
        self.serial = 0
        port, unused = running.free_ports(2)
        self.variables = {"SKERRY_REGISTRY": f"dns://127.0.0.1:{unused},127.0.0.1:{port}/test?srv=_http._tcp"}
        a, b, spare = (self.unregistered(name)[1].split(":")[1] for name in ("a", "b", "spare"))
        self.publish(f"_http._tcp.web SRV 1 3 {a} host\n_http._tcp.web SRV 1 1 {b} host\n"
                     f"_http._tcp.web SRV 2 1 {spare} host\nplain CNAME host\n"
                     + "\n".join(f"_http._tcp.many SRV 1 1 {number} host" for number in range(1, 201)))
        (self.folder / "Corefile").write_text(f"test:{port} {{\n bind 127.0.0.1\n file zone {{\n reload 1s\n }}\n}}\n")
        server = self.start(self.program, "-conf", "Corefile")
        self.wait_for_instance("web", f"127.0.0.1:{a}", weight=3)
        self.assertEqual(len(self.listed("many")), 200)
        self.assertEqual(self.ctl("instances", "list", "unknown"), "no instances\n")
        caller, gateway = self.instance("caller", "c"), self.gateway("web")
        reaches(caller, "/call/web", "a", "b")
        by_address = self.instance("caller", "d", "--registry", f"dns://127.0.0.1:{port}/test?port={b}")
        self.assertEqual(by_address.get("/call/plain").body, b"b")
        self.publish(f"_http._tcp.web SRV 2 1 {spare} host")
        reaches(caller, "/call/web", "spare")
        reaches(gateway, "/id", "spare")
        server.close()
        caller.wait_for("cannot read the registry")
        self.assertEqual(answers(caller, "/call/web", 3), {"spare": 3})


class Kubernetes(DiscoveryTest):
    SLICES = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices"

    @classmethod
    def setUpClass(cls) -> None:
        cls.program = peers.program("kube-apiserver")

    def service_account(self) -> None:
        """What a pod finds in its service account folder, for the role in docs/operate/discovery.md."""
        rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/shop"
        self.api("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
        self.api("POST", "/api/v1/namespaces/shop/serviceaccounts", {"metadata": {"name": "app"}})
        self.api("POST", f"{rbac}/roles", {"metadata": {"name": "app"}, "rules": [
            {"apiGroups": ["discovery.k8s.io"], "resources": ["endpointslices"], "verbs": ["list", "watch"]}]})
        self.api("POST", f"{rbac}/rolebindings", {"metadata": {"name": "app"},
                                                  "roleRef": {"kind": "Role", "name": "app"},
                                                  "subjects": [{"kind": "ServiceAccount", "name": "app"}]})
        token = self.api("POST", "/api/v1/namespaces/shop/serviceaccounts/app/token", {"spec": {}})
        (self.folder / "token").write_text(token.json["status"]["token"])
        (self.folder / "namespace").write_text("shop")
        (self.folder / "ca.crt").symlink_to(self.api.cert)

    @staticmethod
    def slice(name: str, port: str, ready: bool = True, service: str = "web") -> dict[str, object]:
        """Slices of type IPv4 cannot hold the loopback address of a test server; those of type FQDN can."""
        return {"metadata": {"name": name, "labels": {"kubernetes.io/service-name": service}}, "addressType": "FQDN",
                "ports": [{"name": "metrics", "port": 1}, {"name": "http", "port": int(port)}],
                "endpoints": [{"addresses": ["127.0.0.1"], "zone": "z1", "conditions": {"ready": ready},
                               "targetRef": {"kind": "Pod", "name": name}}]}

    def test_lists_and_watches_endpoint_slices_with_a_service_account(self) -> None:
        self.api = KubernetesApi(self, self.program)
        self.port = self.api.port
        server = self.api.start()
        self.service_account()
        self.variables = {"SKERRY_REGISTRY": f"kubernetes://?service_account={self.folder}",
                          "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.port)}
        a, b = (self.unregistered(name)[1].split(":")[1] for name in "ab")
        for number in range(205):
            # Addresses for documentation, which are listed and never called.
            listed = {"addressType": "IPv4", "endpoints": [{"addresses": [f"192.0.2.{number + 1}"]}]}
            self.api("POST", self.SLICES, self.slice(f"many-{number}", a, service="many") | listed)
        self.api("POST", self.SLICES, self.slice("a", a))
        self.wait_for_instance("web", "a", zone="z1", address=f"127.0.0.1:{a}")
        self.assertEqual(len(self.listed("many")), 205)
        caller, gateway = self.instance("caller", "c"), self.gateway("web")
        reaches(caller, "/call/web", "a")
        self.api("POST", self.SLICES, self.slice("b", b))
        reaches(caller, "/call/web", "a", "b")
        self.api("PUT", f"{self.SLICES}/a", self.slice("a", a, ready=False))
        reaches(gateway, "/id", "b")
        self.wait_for_instance("web", "a", state="unhealthy", health_reason="the pod is not ready")
        elsewhere = f"kubernetes://127.0.0.1:{self.port}/default?token_file=token&ca_file=ca.crt"
        self.assertIn("may list and watch endpointslices", self.try_ctl("services", "--registry", elsewhere).stderr)

        server.close()
        self.assertEqual(answers(caller, "/call/web", 5), {"b": 5})
        self.api.start()
        self.api("PUT", f"{self.SLICES}/a", self.slice("a", a))
        self.api("DELETE", f"{self.SLICES}/b")
        reaches(caller, "/call/web", "a")


if __name__ == "__main__":
    running.main()
