# SPDX-License-Identifier: Apache-2.0
"""A project that runs under `skerry dev`, with requests to its gateway and the supervisor's view of it."""

import contextlib
import json
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from dev_session import Session
from processes import wait_until

Json = dict[str, Any]
LIMIT_SECONDS = 60


class Project:
    def __init__(self, session: Session) -> None:
        self.session = session
        self.endpoints = session.endpoints()
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def request(self, path: str, body: Json | None = None, to: str = "gateway") -> bytes:
        """Uses a new connection. A status of 400 or above ends the benchmark."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.endpoints[to] + path, data, {"content-type": "application/json"})
        with self.opener.open(request, timeout=LIMIT_SECONDS) as response:
            return bytes(response.read())

    def service(self, name: str) -> Json:
        return dict(json.loads(self.request(f"/api/project/services/{name}", to="dashboard")))

    def wait_until_asleep(self, name: str) -> None:
        def sleeps() -> bool:
            return (status := self.service(name))["state"] == "sleeping" and not status["instances"]

        wait_until(f"{name} sleeps", sleeps, LIMIT_SECONDS, 0.02, lambda: str(self.service(name)))


@contextlib.contextmanager
def running(routes: dict[str, str], services: list[Json]) -> Iterator[Project]:
    """`routes` maps path prefixes to services."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "skerry.yaml")
        table = [{"path_prefix": prefix, "service": service} for prefix, service in routes.items()]
        file.write_text(json.dumps({"gateway": {"routes": table}, "services": services}))
        with Session(str(file), str(Path(folder, "data"))) as session:
            session.seconds_to_ready()
            yield Project(session)
