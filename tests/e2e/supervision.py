# SPDX-License-Identifier: Apache-2.0
"""A project in a temporary folder, with the supervisor's API and services in Python (supervised/app.py)."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from typing import Any, ClassVar

from running import LIMIT_SECONDS, ROOT, Answer, EndToEnd, Running, wait_until

Json = dict[str, Any]


def app(name: str, **entry: Any) -> Json:
    return {"name": name, "command": [sys.executable, "-B", str(ROOT / "tests/e2e/supervised/app.py")], **entry}


class Supervised(unittest.TestCase):
    """One `skerry dev` for all tests of a class. Each service gets the route /NAME, unless ROUTES has one for it."""

    SERVICES: ClassVar[list[Json]] = []
    ROUTES: ClassVar[list[Json]] = []
    FILES: ClassVar[list[str]] = []
    ENVIRONMENT: ClassVar[dict[str, str]] = {}
    SECTIONS: ClassVar[Json] = {}
    UNTIL = "ready"
    folder: pathlib.Path
    dev: Running

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-"))).resolve()
        for name in cls.FILES:
            (cls.folder / name).parent.mkdir(exist_ok=True)
            (cls.folder / name).touch()
        routed = {route.get("service") for route in cls.ROUTES}
        names = [service["name"] for service in cls.SERVICES]
        routes = [{"path_prefix": "/" + name, "service": name} for name in names if name not in routed]
        project = cls.folder / "skerry.yaml"
        sections = {"gateway": {"routes": cls.ROUTES + routes}, "services": cls.SERVICES}
        project.write_text(json.dumps(sections | cls.SECTIONS))
        assert EndToEnd.binaries is not None
        cls.dev = Running(project, EndToEnd.binaries.resolve(), environment=cls.ENVIRONMENT).start()
        cls.addClassCleanup(cls.dev.__exit__)
        cls.dev.wait_for_line(cls.UNTIL)
        cls.dev.endpoints = json.loads((cls.dev.data / "endpoints.json").read_text())

    def flag(self, name: str) -> pathlib.Path:
        """Creates a file that lasts until the end of the test at most."""
        path = self.folder / name
        path.touch()
        self.addCleanup(path.unlink, missing_ok=True)
        return path

    def api(self, path: str) -> Json:
        answer = self.dev.request("GET", path, to="dashboard")
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json

    def service(self, name: str) -> Json:
        return self.api(f"/api/project/services/{name}")

    def post(self, name: str, action: str, body: Json | None = None) -> Answer:
        return self.dev.request("POST", f"/api/project/services/{name}/{action}", body or {}, to="dashboard")

    def wait_for(self, name: str, **fields: Any) -> Json:
        """The service's status, as soon as it has these values."""
        seen: list[Json] = []

        def look() -> Json | None:
            seen[:] = [self.service(name)]
            return seen[0] if all(seen[0][key] == value for key, value in fields.items()) else None

        try:
            return wait_until(f"{name} has {fields}", look)
        except AssertionError as error:
            raise AssertionError(f"{error}; it has {seen}\n{self.dev.output()[-3000:]}") from None

    def problems(self, name: str) -> list[Json]:
        """What the supervisor reports about the service on the overview."""
        listed = self.api("/api/overview")["problems"]
        return [problem for problem in listed if problem["service"] == name and problem["id"].startswith("service/")]

    def wait_for_problem(self, name: str, title: str) -> Json:
        return wait_until(title, lambda: [problem for problem in self.problems(name) if problem["title"] == title])[0]

    def ctl(self, *words: str, code: int = 0, limit: float = LIMIT_SECONDS) -> str:
        done = subprocess.run([self.dev.binaries / "skerry", "ctl", *words, "--data", self.dev.data], text=True,
                              env=self.dev.environment, capture_output=True, timeout=limit, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr
