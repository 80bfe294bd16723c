# SPDX-License-Identifier: Apache-2.0
"""Kubernetes' own API server, controllers, scheduler and proxy, with CoreDNS and three nodes that kubelet.py serves."""

import json
import os
import pathlib
from collections.abc import Callable
from typing import Any

import peers
import running
import standalone
from kubelet import MERGE, Kubelet, Pod
from kubernetes_api import KubernetesApi
from pod_network import PodNetwork, run

LIMIT_SECONDS = 240
CONTROLLERS = ("deployment,replicaset,statefulset,job,endpointslice,disruption,serviceaccount,root-ca-cert-publisher,"
               "persistentvolume-binder,garbagecollector")
VOLUMES = 12


class Cluster:
    def __init__(self, test: standalone.Standalone, ipv6: bool) -> None:
        programs = pathlib.Path(peers.program("kube-apiserver")).parent
        self.folder = test.folder
        self.network = PodNetwork(ipv6)
        self.api = KubernetesApi(test, str(programs / "kube-apiserver"), self.network.node, self.network.services)
        self.api.start()
        config = self.folder / "kubeconfig"
        config.write_text(json.dumps({
            "current-context": "test", "users": [{"name": "admin", "user": {"token": "admin"}}],
            "clusters": [{"name": "test", "cluster": {"server": self.api.url, "certificate-authority": self.api.cert}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin", "namespace": "shop"}}]}))
        tools = ":".join(os.path.dirname(peers.program(name)) for name in ("kubectl", "helm"))
        self.environment = {"KUBECONFIG": str(config), "HOME": str(self.folder),
                            "PATH": f"{self.folder}:{tools}:{os.environ['PATH']}"}
        self.add_machines()
        (self.folder / "Corefile").write_text(
            f". {{\nbind {self.network.node}\nkubernetes cluster.local {{\nkubeconfig {config} test\n}}\n}}\n")
        alone = (f"--kubeconfig={config}", "--leader-elect=false", "--secure-port=0")
        self.servers = [
            test.start(str(programs / "kube-controller-manager"), *alone, f"--controllers={CONTROLLERS}",
                       f"--root-ca-file={self.api.cert}"),
            test.start(str(programs / "kube-scheduler"), *alone),
            # The zeros leave the machine's own settings alone.
            test.start(str(programs / "kube-proxy"), alone[0], "--hostname-override=node-0", "--oom-score-adj=0",
                       "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0",
                       "--conntrack-tcp-timeout-close-wait=0"),
            test.start(peers.program("coredns"))]
        self.kubelet = Kubelet(self.api, self.network, self.folder / "pods")
        self.kubelet.start()
        test.addCleanup(self.kubelet.close)

    def add_machines(self) -> None:
        # The first has so much more room that pods would gather on it.
        for number, size in enumerate((1000, 2, 2)):
            name = f"node-{number}"
            self.api("POST", "/api/v1/nodes", {
                "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
                "status": {"capacity": {"cpu": str(size), "memory": f"{size}Gi", "pods": "110"},
                           "addresses": [{"type": "InternalIP", "address": self.network.node}]}})
            self.api("PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": None}}, MERGE)
        for number in range(VOLUMES):
            self.api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"disk-{number}"}, "spec": {
                "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/unused"}}})

    def shell(self, line: str) -> str:
        """Runs the line in the test's folder, with its programs, kubectl and helm."""
        return run("bash", "-eo", "pipefail", "-c", line, cwd=self.folder, env=self.environment)

    def pods(self, app: str = "") -> list[Pod]:
        return [pod for pod in self.kubelet.pods.values() if app in ("", pod.app) and not pod.is_stopping]

    def url_of(self, service: str, port: int) -> str:
        address = self.api("GET", f"/api/v1/namespaces/shop/services/{service}").json["spec"]["clusterIP"]
        return f"http://{self.network.host(address)}:{port}"

    def report(self) -> str:
        return ("".join(f"== {pod.name} {pod.state}\n{pod.log()[-700:]}" for pod in self.pods())
                + self.shell("kubectl get events --field-selector type=Warning"))

    def expect(self, what: str, condition: Callable[[], Any]) -> Any:
        """A refused connection counts as not yet."""
        def look() -> Any:
            assert not self.kubelet.failure, self.kubelet.failure
            for server in self.servers:
                server.assert_running()
            try:
                return condition()
            except OSError:
                return None

        print(f"waiting until {what}", flush=True)
        return running.wait_until(what, look, LIMIT_SECONDS, interval=0.3, details=self.report)

    def is_rolled_out(self) -> bool:
        return all(one["status"].get("observedGeneration") == one["metadata"]["generation"]
                   and one["status"].get(count) == one["spec"]["replicas"]
                   for kind in ("deployments", "statefulsets")
                   for one in self.api("GET", f"/apis/apps/v1/{kind}").json["items"]
                   for count in ("replicas", "readyReplicas", "updatedReplicas"))
