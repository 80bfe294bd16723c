# SPDX-License-Identifier: Apache-2.0
"""Stands in for the kubelets: runs each scheduled pod as a process in its image's files, and reports its state."""

import base64
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import threading
import traceback
from typing import Any

import running
from kubernetes_api import KubernetesApi
from pod_network import PodNetwork

PERIOD_SECONDS = 0.5
MERGE = "application/merge-patch+json"


class Pod:
    def __init__(self, kubelet: "Kubelet", manifest: Any) -> None:
        self.kubelet, self.api = kubelet, kubelet.api
        self.metadata, self.spec = manifest["metadata"], manifest["spec"]
        self.name, self.app = self.metadata["name"], self.metadata["labels"]["app.kubernetes.io/name"]
        self.space = f"/api/v1/namespaces/{self.metadata['namespace']}"
        self.folder = kubelet.folder / self.metadata["uid"]
        self.address = kubelet.network.add_pod()
        # The first is the one that runs.
        self.containers = [*self.spec.get("initContainers", []), *self.spec["containers"]]
        self.process: running.Process | None = None
        self.state = ("", False)
        self.restarts = 0
        self.is_stopping = self.is_gone = False
        self.volumes = {volume["name"]: self.make_volume(volume) for volume in self.spec["volumes"]}
        (self.folder / "log").touch()
        (self.folder / "hosts").write_text(f"127.0.0.1 localhost\n::1 localhost\n{self.address} {self.name}\n")
        (self.folder / "resolv.conf").write_text(
            f"nameserver {kubelet.network.node}\noptions ndots:5\n"
            f"search {self.metadata['namespace']}.svc.cluster.local svc.cluster.local cluster.local\n")

    def log(self) -> str:
        return str((self.folder / "log").read_text())

    def secret(self, name: str) -> dict[str, str]:
        data = self.api("GET", f"{self.space}/secrets/{name}").json["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def files_of(self, kind: str, source: Any) -> Any:
        if kind == "serviceAccountToken":
            path = f"{self.space}/serviceaccounts/{self.spec['serviceAccountName']}/token"
            return {source["path"]: self.api("POST", path, {"spec": {}}).json["status"]["token"]}
        if kind == "downwardAPI":
            return {item["path"]: self.field(item["fieldRef"]) for item in source["items"]}
        data = (self.secret(source.get("secretName") or source["name"]) if kind == "secret"
                else self.api("GET", f"{self.space}/configmaps/{source['name']}").json["data"])
        return {item["path"]: data[item["key"]] for item in source["items"]} if "items" in source else data

    def field(self, reference: Any) -> Any:
        return {"status.podIP": self.address, "metadata.namespace": self.metadata["namespace"]}[reference["fieldPath"]]

    def make_volume(self, volume: Any) -> pathlib.Path:
        (kind,) = volume.keys() - {"name"}
        folder: pathlib.Path = self.folder / volume["name"]
        folder.mkdir(parents=True)
        if kind == "persistentVolumeClaim":
            folder = self.kubelet.folder / volume[kind]["claimName"]
            folder.mkdir(exist_ok=True)
            os.chown(folder, 0, self.spec["securityContext"]["fsGroup"])
            folder.chmod(0o2770)
        elif kind == "emptyDir":
            folder.chmod(0o777)
        else:
            for source in volume[kind]["sources"] if kind == "projected" else [{kind: volume[kind]}]:
                for path, text in self.files_of(*next(iter(source.items()))).items():
                    (folder / path).parent.mkdir(parents=True, exist_ok=True)
                    (folder / path).write_text(text)
        return folder

    def start(self, container: Any) -> running.Process:
        bundle = self.kubelet.images[container["image"]]
        image, root = json.loads((bundle / "config.json").read_text())["process"], bundle / "rootfs"
        variables = dict(pair.split("=", 1) for pair in image["env"])
        variables |= {"KUBERNETES_SERVICE_HOST": self.api.address, "KUBERNETES_SERVICE_PORT": str(self.api.port)}

        def expand(text: str) -> str:
            return re.sub(r"\$\$|\$\((\w+)\)", lambda match: variables[match[1]] if match[1] else "$", text)

        for source in container.get("envFrom", []):
            variables |= self.secret(source["secretRef"]["name"])
        for entry in container.get("env", []):
            source = entry.get("valueFrom", {})
            if key := source.get("secretKeyRef"):
                variables[entry["name"]] = self.secret(key["name"])[key["key"]]
            else:
                variables[entry["name"]] = self.field(source["fieldRef"]) if source else expand(entry.get("value", ""))
        mounts = {mount["mountPath"]: self.volumes[mount["name"]] for mount in container["volumeMounts"]}
        mounts |= {f"/etc/{name}": self.folder / name for name in ("hosts", "resolv.conf")}
        mounts |= {path: pathlib.Path(path) for path in ("/proc", "/dev/null", "/dev/urandom")}
        security = container["securityContext"]
        steps = [["mount", "-o", "bind,ro" if security["readOnlyRootFilesystem"] else "bind", root, root]]
        for path, origin in mounts.items():
            target = root / path[1:]
            (target if origin.is_dir() else target.parent).mkdir(parents=True, exist_ok=True)
            target.touch()
            steps.append(["mount", "--bind", origin, target])
        steps.append(["exec", "env", "-i", *map("=".join, variables.items()), shutil.which("unshare"), "--root", root,
                      "--wd", image["cwd"], "--setuid", security["runAsUser"], "--setgid", security["runAsGroup"],
                      *map(expand, container.get("command", image["args"]) + container.get("args", []))])
        script = " && ".join(shlex.join(map(str, step)) for step in steps)
        return running.Process(["ip", "netns", "exec", self.address, "sh", "-c", script], self.folder / "log")

    def passes_probes(self) -> bool:
        probes = [value["httpGet"] for key, value in self.containers[0].items() if key.endswith("Probe")]
        with contextlib.suppress(OSError):
            return all(running.request(f"http://{self.kubelet.network.host(self.address)}:{probe['port']}", "GET",
                                       probe["path"], timeout=10).status == 200 for probe in probes)
        return False

    def report(self, phase: str, is_ready: bool = False) -> None:
        if self.state != (phase, is_ready):
            status = {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}],
                      "conditions": [{"type": "Ready", "status": str(is_ready)}]}
            self.api("PATCH", f"{self.space}/pods/{self.name}/status", {"status": status}, MERGE)
            self.state = (phase, is_ready)

    def advance(self) -> None:
        if self.state[0] in ("Succeeded", "Failed"):
            return
        self.process = self.process or self.start(self.containers[0])
        is_init = len(self.containers) > 1
        if (code := self.process.poll()) is None:
            self.report("Pending" if is_init else "Running", not is_init and (self.state[1] or self.passes_probes()))
            return
        self.process.close()
        self.process = None
        if code == 0 and is_init:
            self.containers.pop(0)
        elif self.spec["restartPolicy"] == "Never" or (code == 0 and self.spec["restartPolicy"] == "OnFailure"):
            self.report("Failed" if code else "Succeeded")
        else:
            self.restarts += 1
            self.report("Pending" if is_init else "Running")

    def stop(self) -> None:
        if self.process is None or self.process.poll() is not None:
            self.api.send("DELETE", f"{self.space}/pods/{self.name}",
                          {"gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}})
            self.is_gone = True
        elif not self.is_stopping:
            self.process.send_signal(signal.SIGTERM)
        self.is_stopping = True


class Kubelet(threading.Thread):
    def __init__(self, api: KubernetesApi, network: PodNetwork, folder: pathlib.Path) -> None:
        super().__init__(daemon=True)
        self.api, self.network, self.folder = api, network, folder
        # The unpacked bundle of each image.
        self.images: dict[str, pathlib.Path] = {}
        # By UID, including those that are gone.
        self.pods: dict[str, Pod] = {}
        self.failure = ""
        self.closing = threading.Event()

    def run(self) -> None:
        try:
            while not self.closing.wait(PERIOD_SECONDS):
                self.synchronize()
        except Exception:
            self.failure = traceback.format_exc()

    def synchronize(self) -> None:
        listed = self.api("GET", "/api/v1/pods?fieldSelector=spec.nodeName!=").json["items"]
        wanted = {one["metadata"]["uid"]: one for one in listed if "deletionTimestamp" not in one["metadata"]}
        self.pods = self.pods | {one["metadata"]["uid"]: Pod(self, one) for one in listed
                                 if one["metadata"]["uid"] not in self.pods}
        self.network.enforce(self.api("GET", "/apis/networking.k8s.io/v1/networkpolicies").json["items"],
                             {pod.address: pod.metadata for pod in self.pods.values()})
        for uid, pod in self.pods.items():
            if uid in wanted:
                pod.advance()
            elif not pod.is_gone:
                pod.stop()

    def close(self) -> None:
        self.closing.set()
        self.join()
        for pod in self.pods.values():
            if pod.process:
                pod.process.close()
                assert "Sanitizer" not in pod.log(), pod.log()
