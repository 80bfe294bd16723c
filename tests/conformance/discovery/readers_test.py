# SPDX-License-Identifier: Apache-2.0
"""Programs in other languages read and watch the keys in docs/operate/discovery.md, in Skerry and in etcd."""

import sys

import registries
from harness import ROOT, DiscoveryTest, running


def follows_changes(test: DiscoveryTest, kind: str, *command: str) -> None:
    with registries.named(kind) as registry:
        test.variables = registry.variables
        first = test.instance("web", "a", "--check", '{"kind": "http", "interval_ms": 100}')
        reader = test.start(*command, registry.url(0), "web")

        def prints(*urls: str) -> None:
            line = f"[{' '.join(sorted(url.removeprefix('http://') for url in urls))}]"
            running.wait_until(f"the reader prints {line}", lambda: reader.output().splitlines()[-1:] == [line])

        prints(first.url)
        second = test.instance("web", "b")
        prints(first.url, second.url)
        test.ctl("instances", "drain", "web", "a")
        prints(second.url)
        test.ctl("instances", "weight", "web", "b", "0")
        prints()
        test.ctl("instances", "undrain", "web", "a")
        prints(first.url)
        test.gateway("web")
        first.get("/be/unfit")
        prints()
        test.ctl("instances", "weight", "web", "b", "default")
        prints(second.url)
        second.stop()
        prints()


class Python(DiscoveryTest):
    def test_follows_changes(self) -> None:
        for kind in ("embedded", "etcd"):
            follows_changes(self, kind, sys.executable, str(ROOT / "tests/conformance/discovery/watch_instances.py"))


class Go(DiscoveryTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.program = registries.required(str(ROOT / "build/etcd-clients/bin/go_instances"))

    def test_follows_changes(self) -> None:
        for kind in ("embedded", "etcd"):
            follows_changes(self, kind, self.program)


if __name__ == "__main__":
    running.main()
