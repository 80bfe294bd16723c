# SPDX-License-Identifier: Apache-2.0
"""Tests that each write a project file and start a platform of their own."""

import concurrent.futures
import contextlib
import json
import pathlib
import tempfile
import threading

from running import EndToEnd, Running, wait_until
from supervision import Supervised


def script(name, command, **entry):
    return {"name": name, "command": command, "health_check": "none", **entry}


class Project(Supervised):
    """Each test starts its own platform."""

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))

    def write(self, name, text):
        (self.folder / ".new").write_text(text)
        (self.folder / ".new").rename(self.folder / name)

    def save(self, *services, **sections):
        routes = [{"path_prefix": "/" + name, "service": name} for name in ("web", "extra", "hello", "moody")]
        self.write("skerry.yaml", json.dumps({"gateway": {"routes": routes}, "services": services, **sections}))

    def start(self, command, *options, binaries=None, data=None, **environment):
        self.dev = Running(self.folder / "skerry.yaml", binaries or EndToEnd.binaries.resolve(), options, data,
                           environment, command).start()
        self.addCleanup(self.dev.__exit__)
        self.dev.process.wait_for("(ready in|running without) .*: gateway")
        self.dev.endpoints = json.loads((self.dev.data / "endpoints.json").read_text())
        token = self.dev.data / "dashboard/token"
        self.headers = {"authorization": "Bearer " + token.read_text().strip()} if token.exists() else {}

    def api(self, path):
        return self.dev.request("GET", path, headers=self.headers, to="dashboard").json

    def wait_for_cause(self, problem, cause):
        wait_until(cause, lambda: any(one["id"] == problem and cause in one["cause"]
                                      for one in self.api("/api/overview")["problems"]))

    def variables(self, name="web"):
        return self.dev.request("GET", f"/{name}/env").json

    def pids(self, name):
        return {instance["pid"] for instance in self.service(name)["instances"]}

    def runs(self, name):
        return (self.folder / name).read_text().count("\n")

    @contextlib.contextmanager
    def no_request_fails(self, path):
        done = threading.Event()

        def ask():
            answers = []
            while not done.wait(0.01):
                answers.append(self.dev.request("GET", path))
            return {answer.status == 200 or answer.body for answer in answers}

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            outcomes = pool.submit(ask)
            try:
                yield
            finally:
                done.set()
        self.assertEqual(outcomes.result(), {True}, self.dev.output())
