# SPDX-License-Identifier: Apache-2.0
"""The shop in a cluster, by the steps of the manual: cluster_test.py BIN_DIR Ipv4|Ipv6.TEST runs one test."""

import pathlib
import subprocess
import sys
import urllib.parse

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "tests/conformance")]

import peers  # noqa: E402
import running  # noqa: E402
import standalone  # noqa: E402
from cluster import Cluster  # noqa: E402
from pod_network import isolate, run  # noqa: E402
from postgres_server import PostgresServer  # noqa: E402

SERVICES = ("user", "inventory", "payment", "points", "logistics", "order")
PLATFORM = ("gateway", "etcd", "kafka", "collector", "dashboard", "triggers")
IMAGE = "registry.example/{name}:1"
DEPLOY = f"skerry deploy skerry.yaml --image '{IMAGE}' --namespace shop"


class Ipv4(standalone.Standalone):
    ipv6 = False

    def setUp(self):
        super().setUp()
        self.cluster = Cluster(self, self.ipv6)
        self.shell, self.expect = self.cluster.shell, self.cluster.expect
        self.project = yaml.safe_load((ROOT / "examples/shop/skerry.yaml").read_text()) | {
            "kubernetes": {"ipv6": self.ipv6, "trusted_namespaces": ["monitoring"]},
            "telemetry": {"metrics": {"scrape": {"interval": "3s"}}},
            "triggers": [{"name": "idle", "topic": "idle", "service": "user"}]}
        self.services = {one["name"]: one for one in self.project["services"]}
        self.save()
        # Debug information takes long to compress.
        for name in ("skerry", *(f"shop-{service}" for service in SERVICES)):
            run("strip", "-o", self.folder / name, standalone.binary(name))
        data = standalone.binary("shop-data")
        for line in self.shell(f"skerry image skerry.yaml --image '{IMAGE}' --copy '{data}:/usr/bin/shop-data'"
                               ).splitlines():
            file, name, _ = line.split()
            self.shell(f"skopeo --insecure-policy copy oci-archive:{file} oci:store:x\n"
                       f"umoci unpack --image store:x {file}.d")
            self.cluster.kubelet.images[name] = self.folder / f"{file}.d"
        self.cluster.api("POST", "/api/v1/namespaces", {
            "metadata": {"name": "shop", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def save(self):
        (self.folder / "skerry.yaml").write_text(yaml.safe_dump(self.project))

    def deploy(self, options):
        self.save()
        notes = self.shell(f"{DEPLOY} 2>&1 {options}")
        self.shell(notes[notes.index("kubectl create secret"):])

    def ask(self, server, path):
        port, key = {"collector": (16686, "QUERY"), "dashboard": (8000, "DASHBOARD")}[server]
        token = self.cluster.pods()[0].secret("skerry")[f"SKERRY_{key}_TOKEN"]
        answer = running.request(self.cluster.url_of(f"skerry-{server}", port), "GET", path,
                                 headers={"authorization": f"Bearer {token}"})
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json

    def request(self, method, path, body=None):
        return running.request(self.cluster.url_of("skerry-gateway", 80), method, path, body)

    def check_shop(self):
        """Returns the path of a completed order."""
        self.expect("all pods are ready", self.cluster.is_rolled_out)

        def order():
            answer = self.request("POST", "/api/orders",
                                  {"user_id": "u1", "items": [{"sku": "SKU-0001", "quantity": 1}]})
            return answer.status < 300 and answer.json

        path = "/api/orders/" + self.expect("an order is accepted", order)["order_id"]
        self.expect("it is completed", lambda: self.request("GET", path).json.get("status") == "completed")
        pods = [pod for pod in self.cluster.pods() if pod.spec["restartPolicy"] == "Always"]
        for pod in pods:
            self.assertEqual(pod.restarts, 0, pod.log())
            self.assertNotIn("Read-only file system", pod.log())
            process = pathlib.Path(f"/proc/{pod.process.pid}")
            self.assertRegex((process / "status").read_text(), r"Uid:(\t65532){4}")
            self.assertRegex((process / "mounts").read_text(), r"(?m)^\S+ / \S+ ro")
        expected = sorted((pod.app.removeprefix("skerry-"), "1") for pod in pods)
        self.expect("each pod is scraped once", lambda: expected == sorted(
            (one["metric"]["job"], one["value"][1])
            for one in self.ask("collector", "/api/v1/query?query=up")["data"]["result"]))
        query = urllib.parse.quote('http_server_request_duration_seconds_count{job=~"order|gateway"}')
        self.expect("the requests are counted", lambda: {"order", "gateway"} == {
            one["metric"]["job"] for one in self.ask("collector", f"/api/v1/query?query={query}")["data"]["result"]})
        self.expect("all have sent logs", lambda: {*SERVICES, *PLATFORM} <= set(
            self.ask("collector", "/loki/api/v1/label/service_name/values")["data"]))
        self.check_dashboard()
        return path

    def check_dashboard(self):
        self.expect("the dashboard sees the services", lambda: dict.fromkeys(SERVICES, {"ready"}) == {
            one["name"]: {instance.get("health") for instance in one["instances"]}
            for one in self.ask("dashboard", "/api/registry/services")["services"] if one["name"] != "triggers"})
        self.assertIn("/api/orders", str(self.ask("dashboard", "/api/gateway/routes")))
        self.assertIn("order", self.ask("dashboard", "/api/services")["data"])
        self.expect("it finds no problem", lambda: self.ask("dashboard", "/api/overview")["problems"] == [])
        url = self.cluster.url_of("skerry-dashboard", 8000)
        self.assertEqual(running.request(url, "GET", "/api/overview").status, 401)

    def connects(self, source, address, port):
        script = f"import socket; socket.create_connection(('{address}', {port}), 2)"
        return subprocess.run(["ip", "netns", "exec", source.address, sys.executable, "-c", script],
                              capture_output=True, check=False).returncode == 0

    def check_network_policies(self):
        order, gateway, etcd = (self.cluster.pods(app)[0] for app in ("order", "skerry-gateway", "skerry-etcd"))
        self.assertTrue(self.connects(order, "127.0.0.1", 9090), "as kubectl port-forward does")
        for space, is_trusted in (("monitoring", True), ("other", False)):
            self.cluster.api("POST", "/api/v1/namespaces", {"metadata": {"name": space}})
            container = {key: etcd.containers[0][key] for key in ("name", "image", "securityContext")}
            self.expect("the namespace takes pods", lambda space=space, container=container: self.cluster.api.send(
                "GET", f"/api/v1/namespaces/{space}/configmaps/kube-root-ca.crt").status == 200
                and self.cluster.api.send("POST", f"/api/v1/namespaces/{space}/pods", {
                    "metadata": {"name": "visitor", "labels": {"app.kubernetes.io/name": space}},
                    "spec": {"restartPolicy": "Never", "containers": [container]}}).status == 201)
            (visitor,) = self.expect("the visitor has an address", lambda space=space: [
                pod for pod in self.cluster.pods(space) if pod.state[0]])
            self.assertTrue(self.connects(visitor, gateway.address, 8080))
            for pod, port in ((gateway, 9090), (order, 8080), (etcd, 2379)):
                self.assertEqual(self.connects(visitor, pod.address, port), is_trusted, (space, pod.name))

    def evict(self, pod):
        return self.cluster.api.send("POST", f"{pod.space}/pods/{pod.name}/eviction",
                                     {"apiVersion": "policy/v1", "kind": "Eviction",
                                      "metadata": {"name": pod.name}}).status

    def test_manifests(self):
        """SQLite, events and the embedded registry, applied by kubectl."""
        self.services["order"]["config"]["mode"] = "events"
        self.deploy("> shop.yaml")
        self.shell("kubectl apply --warnings-as-errors -f shop.yaml")
        path = self.check_shop()
        self.assertNotIn("serviceAccountToken", str([pod.spec for pod in self.cluster.pods()]))
        self.check_network_policies()
        first, second = self.cluster.pods("skerry-gateway")
        self.assertNotEqual(first.spec["nodeName"], second.spec["nodeName"])
        (order,) = self.cluster.pods("order")
        self.shell("kubectl cordon node-0 node-1 node-2")
        self.assertEqual([self.evict(pod) for pod in (first, second, order)], [201, 429, 201])
        self.expect("the evicted pods have stopped", lambda: first.is_gone and order.is_gone)
        self.shell("kubectl uncordon node-0 node-1 node-2")
        self.expect("a new pod has the order", lambda: self.request("GET", path).status == 200)

    def test_chart(self):
        """PostgreSQL, Jobs and the registry kubernetes://, installed and upgraded by Helm."""
        self.cluster.environment["DATABASE"] = self.enterContext(PostgresServer(self.cluster.network.node)).url
        self.project["platform"] = {"database": "${DATABASE}", "registry": "kubernetes://"}
        self.project["kubernetes"]["pods"] = {"order": {"migration_job": True}}
        seed = {"name": "seed", "command": ["skerry", "--version"], "once": True, "depends_on": ["user"]}
        self.project["services"].append(seed)
        self.services["order"] |= {"depends_on": ["seed"], "env_file": "order.env", "limits": {"memory": "256MiB"}}
        (self.folder / "order.env").write_text('GREETING="a b" # c\n')
        self.deploy("--chart shop")
        self.shell(f"{DEPLOY} --env-secrets | kubectl apply -f -")
        upgrade = "helm upgrade --install shop ./shop --set images.seed=registry.example/skerry:1"
        self.shell(upgrade)
        path = self.check_shop()
        (order,), (migration,) = self.cluster.pods("order"), self.cluster.pods("order-migrate")
        self.assertIn("the schema is up to date", migration.log())
        self.assertIn("user.shop.svc:80 is ready", self.cluster.pods("seed")[0].log())
        self.assertIn("GREETING=a b\0", pathlib.Path(f"/proc/{order.process.pid}/environ").read_text())

        # A Job that fails holds the release back, and the previous one can still replace its pods.
        seed["command"] = ["skerry", "check", "missing.yaml"]
        self.save()
        self.shell(f"{DEPLOY} --chart shop && {upgrade}")
        self.expect("the new pod names the failed Job",
                    lambda: any("has failed; see" in pod.log() for pod in self.cluster.pods("order-migrate")))
        self.assertEqual([pod for pod in self.cluster.pods("order") if pod.state[1]], [order])
        self.cluster.api("DELETE", f"{order.space}/pods/{order.name}")
        self.expect("a pod of the previous release is back", lambda: any(
            pod.state[1] and "another release has replaced" in pod.log() for pod in self.cluster.pods("order")))
        current = yaml.safe_load(self.shell("kubectl get configmap skerry-jobs --output yaml"))["data"]
        self.assertIn(f"job.batch/{current['seed']}\n", self.shell("kubectl get jobs --output name"))

        seed["command"] = ["skerry", "--version"]
        self.save()
        images = self.cluster.kubelet.images
        images["registry.example/order:2"] = images["registry.example/order:1"]
        self.shell(f"{DEPLOY} --chart shop")
        self.shell(f"{upgrade} --set images.order=registry.example/order:2,pods.order.replicas=2")
        statuses = set()
        self.expect("the release is out",
                    lambda: statuses.add(self.request("GET", path).status) or self.cluster.is_rolled_out())
        self.assertEqual(statuses, {200})
        self.assertEqual([pod.containers[0]["image"] for pod in self.cluster.pods("order-migrate")
                          if pod.state[0] == "Succeeded"], ["registry.example/order:2"])


class Ipv6(Ipv4):
    ipv6 = True


if __name__ == "__main__":
    for peer in ("kube-apiserver", "kubectl", "coredns", "helm"):
        peers.program(peer)
    isolate()
    running.main()
