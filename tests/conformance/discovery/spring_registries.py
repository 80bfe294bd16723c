# SPDX-License-Identifier: Apache-2.0
"""The registries of Spring Cloud on free loopback ports: Eureka, r-nacos and the strict fake of Nacos."""

import json
import shutil
import sys
import time
import urllib.parse
from typing import Any

from harness import ROOT, running
from registries import Registry

sys.path += [str(ROOT / "tests/conformance/nacos"), str(ROOT / "tests/conformance/spring")]

import nacos_peers
import spring_peers
from processes import free_port_pair

__all__ = ["Eureka", "FakeNacos", "Nacos", "RNacos", "nacos_peers", "named", "spring_peers"]

FOREIGN = {"version": "7", "skerry_tags": '["foreign"]'}


def servers(registry: Registry) -> str:
    return ",".join(f"127.0.0.1:{port}" for port in registry.ports)


class Nacos(Registry):
    needs_checker = False

    def __init__(self, password: str, size: int = 1) -> None:
        nacos_peers.require()
        super().__init__(size)
        self.ports = [free_port_pair(nacos_peers.GRPC_OFFSET) for _ in range(size)]
        self.password = password

    def prepare(self) -> None:
        self.variables = {"SKERRY_REGISTRY": f"nacos://{servers(self)}"}
        if self.password:
            self.variables |= {"NACOS_USERNAME": "nacos", "NACOS_PASSWORD": self.password}

    def register(self, service: str, name: str, address: str, expiring: bool = False) -> None:
        self.put(service, address, metadata=FOREIGN | {"skerry_id": name}, ephemeral=expiring)

    def put(self, service: str, address: str, **fields: object) -> None:
        """Registers or changes an instance, as the console does."""
        raise NotImplementedError


class FakeNacos(Nacos):
    def command(self, member: int) -> list[str]:
        return nacos_peers.fake_command(running.EndToEnd.binaries, self.ports[member], self.password)

    def administer(self, kind: str, **request: object) -> bool:
        return running.request(self.url(0), "POST", f"/fake/{kind}", request).json["resultCode"] == 200

    def works(self, member: int) -> bool:
        return self.administer("ServiceListRequest")

    def put(self, service: str, address: str, **fields: object) -> None:
        host, port = address.split(":")
        assert self.administer("InstanceRequest" if fields["ephemeral"] else "PersistentInstanceRequest",
                               type="registerInstance", namespace="public", groupName="DEFAULT_GROUP",
                               serviceName=service, instance={"ip": host, "port": int(port)} | fields)


class RNacos(Nacos):
    token = ""

    def command(self, member: int) -> list[str]:
        # Each start is an empty one.
        return nacos_peers.rnacos_command(self.ports[member], self.folder / str(time.time_ns()), self.password)

    def send(self, method: str, path: str, **fields: object) -> running.Answer:
        texts = {name: value if isinstance(value, str) else json.dumps(value) for name, value in fields.items()}
        return running.request(self.url(0), method, f"/nacos/v1/{path}?accessToken={self.token}",
                               urllib.parse.urlencode(texts), {"content-type": "application/x-www-form-urlencoded"})

    def works(self, member: int) -> bool:
        self.members[member].wait_for("rnacos started")
        if nacos_peers.has_started_badly(self.members[member].output()):
            self.members[member].close()
            self.start(member)
        if self.password:
            login = self.send("POST", "auth/login", username="nacos", password=self.password)
            self.token = login.json["accessToken"] if login.status == 200 else ""
        return self.send("POST", "cs/configs", dataId="probe", group="probe", content="1").status == 200

    def put(self, service: str, address: str, **fields: object) -> None:
        host, port = address.split(":")
        assert self.send("PUT", "ns/instance", serviceName=service, ip=host, port=port, **fields).status == 200


class RNacosCluster(RNacos):
    """Its members keep their data."""

    def command(self, member: int) -> list[str]:
        joins = [f"RNACOS_RAFT_JOIN_ADDR=127.0.0.1:{self.ports[0] + nacos_peers.GRPC_OFFSET}"] if member else []
        return ["env", f"RNACOS_RAFT_NODE_ID={member + 1}", "RNACOS_CLUSTER_TOKEN=test", *joins,
                *nacos_peers.rnacos_command(self.ports[member], self.folder / str(member))]

    def start(self, *members: int) -> None:
        # A new member asks the first one only once to be let in.
        for member in members:
            self.launch(member)
            running.wait_until(f"member {member} works", lambda member=member: self.answers(member))

    def works(self, member: int) -> bool:
        if nacos_peers.has_started_badly(self.members[member].output()):
            self.members[member].close()
            shutil.rmtree(self.folder / str(member))
            self.launch(member)
        path = "/nacos/v1/cs/configs?dataId=probe&group=probe&content=1"
        return running.request(self.url(member), "POST", path).status == 200


class Eureka(Registry):
    needs_checker = False

    def __init__(self, preserves: bool, size: int = 1) -> None:
        """One that `preserves` expects so many renewals that it is always in self-preservation."""
        spring_peers.require()
        super().__init__(size)
        self.preserves = preserves

    def command(self, member: int) -> list[str]:
        settings = {"instance.hostname": "127.0.0.1", "client.register-with-eureka": False,
                    "client.fetch-registry": False, "server.my-url": f"{self.url(member)}/eureka/",
                    "client.service-url.defaultZone": ",".join(f"{self.url(one)}/eureka/" for one in range(self.size)),
                    "server.use-read-only-response-cache": False, "server.eviction-interval-timer-in-ms": 500,
                    # So that a cached list which lacks an instance cannot outlast the wait of a test.
                    "server.response-cache-auto-expiration-in-seconds": 1,
                    "server.enable-self-preservation": self.preserves,
                    "instance.registry.default-open-for-traffic-count": 10_000}
        return [*spring_peers.java("peer.EurekaServer", ["eureka-server"], self.folder), "--server.address=127.0.0.1",
                f"--server.port={self.ports[member]}", "--spring.cloud.inetutils.ignored-interfaces=.*",
                *(f"--server.tomcat.accesslog.{option}"
                  for option in ("enabled=true", "buffered=false", "rotate=false", f"directory={self.folder}")),
                *(f"--eureka.{name}={value}" for name, value in settings.items())]

    def send(self, method: str, path: str, body: Any = None, accept: str = "application/json") -> running.Answer:
        return running.request(self.url(0), method, f"/eureka/apps{path}", body, {"accept": accept})

    def works(self, member: int) -> bool:
        return ("Started Eureka Server" in self.members[member].output()
                and running.request(self.url(member), "GET", "/eureka/apps").status == 200)

    def prepare(self) -> None:
        url = f"eureka://{servers(self)}?refresh_interval=300ms&renew_interval=1s"
        self.variables = {"SKERRY_REGISTRY": url}

    def register(self, service: str, name: str, address: str, expiring: bool = False) -> None:
        host, port = address.split(":")
        centre = {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"}
        instance = {"instanceId": name, "app": service.upper(), "hostName": host, "ipAddr": host, "status": "UP",
                    "port": {"$": int(port), "@enabled": "true"}, "dataCenterInfo": centre,
                    "leaseInfo": {"durationInSecs": 3 if expiring else 3600},
                    "metadata": FOREIGN | {"skerry_persistent": json.dumps(not expiring)}}
        assert self.send("POST", f"/{service.upper()}", {"instance": instance}).status == 204


def named(name: str) -> Registry | None:
    if name.endswith("_failover"):
        return Eureka(preserves=True, size=2) if name.startswith("eureka") else RNacosCluster("", size=3)
    if name.startswith("eureka"):
        return Eureka(preserves=name == "eureka_spring")
    if name.startswith("rnacos"):
        return RNacos("s3cret" if name == "rnacos_spring" else "")
    return FakeNacos("s3cret") if name.startswith("fake_nacos") else None
