# SPDX-License-Identifier: Apache-2.0
"""The roles that docs/build/configuration.md lists are enough, and a service with fewer rights still runs."""

import fixture
import running
from fixture import ConfigTest, limits
from running import wait_until


class Roles(ConfigTest):
    def add_user(self, name: str, *permissions: tuple[str, ...]) -> None:
        self.registry.etcdctl("user", "add", f"{name}:password")
        self.registry.etcdctl("role", "add", name)
        self.registry.etcdctl("user", "grant-role", name, name)
        for permission in permissions:
            self.registry.etcdctl("role", "grant-permission", name, *permission)

    def test_documented_and_minimal_roles(self) -> None:
        registration = ("--prefix", "readwrite", "/skerry/services/")
        self.add_user("root")
        self.add_user("operator", ("--prefix", "readwrite", "/skerry/config"))
        self.add_user("service", registration, ("--prefix", "read", "/skerry/config/"),
                      *(("--prefix", "readwrite", f"/skerry/config-{part}/")
                        for part in ("status", "schema", "release", "history", "timeline", "content")))
        self.add_user("minimal", registration,
                      *(("read", f"/skerry/config/public/{group}/{self.name}") for group in ("default", "texts")))
        self.registry.etcdctl("auth", "enable")
        self.variables = {"SKERRY_ETCD_USER": "operator:password"}

        minimal = self.serving("c", SKERRY_ETCD_USER="minimal:password")
        probes = self.probes("a", "b", SKERRY_ETCD_USER="service:password")
        self.put({"limit": 2})
        wait_until("all have the document", lambda: limits([minimal, *probes]) == [2, 2, 2])
        minimal.wait_for("cannot follow gray releases")
        self.ctl("gray", "start", self.name, "-", "--instance", "a", stdin='{"broken": true}')

        def is_aborted() -> bool:
            for probe in probes * 20:
                running.request(probe.url, "POST", "/work")
            return bool(self.history()[0]["action"] == "gray_abort")

        wait_until("the release is aborted", is_aborted)
        self.assertEqual(minimal.stop(), 0)


if __name__ == "__main__":
    fixture.main()
