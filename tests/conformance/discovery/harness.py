# SPDX-License-Identifier: Apache-2.0
"""What the discovery tests share: instances, callers, gateways and `skerry ctl` on one registry."""

import collections
import json
import pathlib
import subprocess
import sys
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "tests/conformance")]

import peers  # noqa: E402
import running  # noqa: E402
import standalone  # noqa: E402

__all__ = ["ROOT", "DiscoveryTest", "answers", "peers", "reaches", "running", "standalone"]


def answers(program: standalone.Program, path: str, count: int, **headers: str) -> collections.Counter[str]:
    """Which instances answer `count` requests. A failure counts as its status."""
    replies = (program.get(path, **headers) for _ in range(count))
    return collections.Counter(reply.body.decode() if reply.status == 200 else str(reply.status) for reply in replies)


def reaches(program: standalone.Program, path: str, *instances: str) -> None:
    """Waits until requests reach exactly these instances."""
    running.wait_until(f"{path} reaches {instances}", lambda: set(answers(program, path, 24)) == set(instances))


class DiscoveryTest(standalone.Standalone):
    # What every program needs to use the registry.
    variables: dict[str, str]

    def launch(self, service: str, name: str, *options: str, **variables: str) -> standalone.Program:
        """An instance of peer_main.cc that is serving, but need not be registered yet."""
        program = self.start(standalone.binary("discovery-peer"), "--workers", "1", *options,
                             **(self.variables | {"SKERRY_REGISTER_AS": service, "SKERRY_INSTANCE": name} | variables))
        match = program.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"')
        program.url, program.admin = f"http://{match[1]}", f"http://{match[2]}"
        return program

    def instance(self, service: str, name: str, *options: str, **variables: str) -> standalone.Program:
        program = self.launch(service, name, *options, **variables)
        running.wait_until(f"{name} is ready", program.ready)
        return program

    def unregistered(self, name: str) -> tuple[standalone.Program, str]:
        """A server that knows no registry, and its address."""
        program = self.instance("none", name, "--registry", "none")
        return program, program.url.removeprefix("http://")

    def gateway(self, service: str, *options: str, **route: str) -> standalone.Program:
        """A gateway whose /id leads to the service."""
        path = self.folder / f"{service}.yaml"
        path.write_text(json.dumps({"gateway": {"routes": [{"path_prefix": "/id", "service": service} | route]}}))
        program = self.server("gateway", str(path), *options, **self.variables)
        running.wait_until("the gateway is ready", program.ready)
        return program

    def try_ctl(self, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([standalone.binary("skerry"), "ctl", *words], capture_output=True, text=True, check=False,
                              cwd=self.folder, env=standalone.environment(**(self.variables | variables)),
                              timeout=running.LIMIT_SECONDS)

    def ctl(self, *words: str) -> str:
        done = self.try_ctl(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def listed(self, service: str, **variables: str) -> dict[str, Any]:
        """The instances by id. Empty while the registry does not answer."""
        done = self.try_ctl("instances", "list", service, "--json", **variables)
        return {one["id"]: one for one in json.loads(done.stdout)["instances"]} if done.returncode == 0 else {}

    def wait_for_instance(self, service: str, name: str, **fields: object) -> Any:
        def matches() -> Any:
            found = self.listed(service).get(name)
            return found if found and all(found[key] == value for key, value in fields.items()) else None

        return running.wait_until(f"{name} is listed with {fields}", matches)
