# SPDX-License-Identifier: Apache-2.0
"""Several `skerry run --host-address` as one system, each on a loopback address of its own."""

import http.client
import json
import secrets
import shutil
import urllib.parse

from alerting import MockReceiver
from console import ctl
from running import LIMIT_SECONDS, ROOT, EndToEnd, Running, free_address, wait_until
from standalone import Standalone

ADDRESSES = {"a": "127.0.0.2", "b": "127.0.0.3", "c": "127.0.0.4"}
TOKEN = secrets.token_hex(16)
VARIABLES = {"SKERRY_SERVICE_TOKEN": TOKEN, "SKERRY_DASHBOARD_TOKEN": TOKEN[::-1]}
WEB = {"name": "web", "command": ["python3", "-B", "app.py"], "health_check": "http:/health", "min_healthy_time": "0s",
       "restart_order": "start_first"}
RELAY = {"name": "relay", "program": "e2e-relay", "min_healthy_time": "0s"}
AT_ONCE = ("--steps", "100", "--step-duration", "0s")


def from_elsewhere(url, path, **headers):
    """The status of a GET from an address that is not the host's."""
    server = urllib.parse.urlsplit(url)
    connection = http.client.HTTPConnection(server.hostname, server.port, LIMIT_SECONDS, ("127.0.0.9", 0))
    try:
        connection.request("GET", path, headers=headers)
        return connection.getresponse().status
    finally:
        connection.close()


class Host(Running):
    def ctl(self, *words, code=0):
        return ctl(*words, "--data", str(self.data), code=code, **VARIABLES)

    def api(self, path, method="GET", body=None):
        answer = self.request(method, path, body, {"authorization": f"Bearer {TOKEN[::-1]}"}, to="dashboard")
        return answer.json if answer.status == 200 else None

    def states(self):
        return {host["name"]: host["state"] for host in self.api("/api/hosts")["hosts"]}

    def wait_for_problem(self, title):
        def find():
            return next((one for one in self.api("/api/overview")["problems"] if one["title"] == title), None)

        return wait_until(title, find, interval=0.3, details=lambda: self.ctl("hosts") + self.output()[-3000:])

    def readiness(self):
        return from_elsewhere(self.endpoints["admin"], "/ready", host="shop.example")


class SeveralHosts(Standalone):
    def setUp(self):
        super().setUp()
        self.etcd = self.server("etcd", "--data", "etcd", listen=free_address())
        broker = self.server("kafka", "--data", "kafka")
        self.receiver = self.enterContext(MockReceiver())
        self.project = {
            "platform": {"etcd": self.etcd.url, "kafka": broker.url.removeprefix("http://")},
            "telemetry": {"alerts": {
                "receivers": [{"name": "team", "webhook_configs": [{"url": self.receiver.url + "/hook"}]}],
                "route": {"group_wait": "500ms", "group_interval": "500ms"},
                "problems": {"for": "1s", "interval": "300ms"}}},
            "gateway": {"routes": [{"path_prefix": "/web", "service": "web"},
                                   {"path_prefix": "/api", "service": "relay"}]},
            "services": [WEB, RELAY]}

    def prepare(self, name, *options, **changes):
        folder = self.folder / name
        folder.mkdir(exist_ok=True)
        shutil.copy(ROOT / "tests/e2e/supervised/app.py", folder)
        (folder / "skerry.yaml").write_text(json.dumps(self.project | changes))
        options = options if "--host-name" in options else ("--host-name", name, *options)
        options = ("--host-address", ADDRESSES[name], "--output", "text", *options)
        return Host(folder / "skerry.yaml", EndToEnd.binaries, options, folder / "data", VARIABLES, "run")

    def without_address(self, name):
        project = self.prepare(name).project
        return Host(project, EndToEnd.binaries, ("--output", "text"), project.parent / "data", VARIABLES, "run")

    def host(self, name, *options, **changes):
        return self.enterContext(self.prepare(name, *options, **changes))

    def two(self):
        a, b = self.host("a"), self.host("b")
        for one in (a, b):
            wait_until("both are up", lambda one=one: one.states() == {"a": "up", "b": "up"})
        return a, b

    def heard(self, words, status="firing"):
        return [alert for post in self.receiver.at("/hook") for alert in post.json["alerts"]
                if alert["status"] == status and words in alert["annotations"].get("summary", "")]
