# SPDX-License-Identifier: Apache-2.0
"""Starts `skerry dev` on free ports with a directory of its own, and talks to what it started.

    with Running("examples/shop/skerry.yaml") as shop:
        answer = shop.request("GET", "/api/users/u1")
        assert answer.status == 200 and answer.json["user_id"] == "u1"

What is waited for is always a condition, with a limit far above what it takes. Where SKERRY_E2E_KAFKA names brokers,
the platform is started with these in place of its own, and with the client properties of SKERRY_KAFKA_CONFIG.
"""

import contextlib
import dataclasses
import functools
import http.client
import json
import os
import pathlib
import re
import signal
import sqlite3
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
import processes  # noqa: E402
from processes import (BETWEEN_LOOKS_SECONDS, LIMIT_SECONDS, Process, clean_environment,  # noqa: E402, F401
                       free_address, free_ports, is_alive, process_status, process_table, resume, suspend)

# The exit code that ctest takes for a test that was skipped.
SKIPPED = 77
# Here a look may start a program or run a query, so a long wait looks less often.
wait_until = functools.partial(processes.wait_until, interval=None)


@dataclasses.dataclass
class Answer:
    status: int
    headers: dict
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def error(self):
        return self.json["error"]


def request(base, method, path, body=None, headers=None, timeout=LIMIT_SECONDS, authority=None):
    """One request on a connection of its own. A body that is not text or bytes is sent as JSON. `authority` is the file
    of the one that is trusted over TLS."""
    url = urllib.parse.urlsplit(base)
    if url.scheme == "https":
        trust = ssl.create_default_context(cafile=authority)
        connection = http.client.HTTPSConnection(url.hostname, url.port, timeout=timeout, context=trust)
    else:
        connection = http.client.HTTPConnection(url.hostname, url.port, timeout=timeout)
    headers = dict(headers or {})
    if body is not None and not isinstance(body, (str, bytes)):
        body = json.dumps(body)
        headers.setdefault("content-type", "application/json")
    try:
        connection.request(method, path, body=body, headers=headers)
        response = connection.getresponse()
        return Answer(response.status, {k.lower(): v for k, v in response.getheaders()}, response.read())
    finally:
        connection.close()


def etcdctl(endpoint, *words):
    environment = dict(os.environ, ETCDCTL_API="3")
    return subprocess.run(["etcdctl", "--endpoints", endpoint, *words], env=environment, check=True, text=True,
                          capture_output=True, timeout=LIMIT_SECONDS).stdout


class Running:
    """`skerry dev FILE` from entering to leaving. `data` is kept for the caller where it is given. `environment` is
    that of `skerry`, which passes on SKERRY_*, OTEL_* and what a service names in its `env`."""

    def __init__(self, project, binaries, options=(), data=None, environment=None, command="dev"):
        self.command = command
        self.project = pathlib.Path(project)
        self.binaries = pathlib.Path(binaries)
        self.options = list(options)
        if "SKERRY_E2E_KAFKA" in os.environ and "--kafka" not in self.options:
            self.options += ["--kafka", os.environ["SKERRY_E2E_KAFKA"]]
            if "SKERRY_KAFKA_CONFIG" in os.environ:
                self.options += ["--kafka-config", os.environ["SKERRY_KAFKA_CONFIG"]]
        self._own_data = None if data else tempfile.TemporaryDirectory(prefix="skerry-e2e-")
        self.data = pathlib.Path(data or self._own_data.name)
        self.environment = clean_environment() | (environment or {})
        self.endpoints = {}

    def start(self):
        command = [self.binaries / "skerry", self.command, self.project, "--ports", "auto", "--data", self.data]
        self.process = Process(command + self.options, env=self.environment)
        return self

    @property
    def lines(self):
        return self.process.output().split("\n")[:-1]

    def output(self):
        """Whole lines only."""
        return self.process.output().rpartition("\n")[0]

    def wait_for_line(self, begin):
        """The first line of the output that begins so."""
        wanted = "ready|running without" if begin == "ready" else re.escape(begin)
        line = self.process.wait_for(f"(?m)^((?:{wanted}).*)\n")[1]
        assert line.startswith(begin), f"a service did not start:\n{self.output()}"
        return line

    def wait_until_ready(self):
        self.wait_for_line("ready")
        self.endpoints = json.loads((self.data / "endpoints.json").read_text())

    def __enter__(self):
        self.start()
        try:
            self.wait_until_ready()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_):
        self.process.__exit__()
        if self._own_data:
            self._own_data.cleanup()

    def stop(self, by=signal.SIGTERM):
        """Stops it in order; gives the exit code."""
        return self.process.stop(by)

    def kill(self):
        self.process.kill()

    # What runs ---------------------------------------------------------------------------------------------------

    def request(self, method, path, body=None, headers=None, to="gateway", **options):
        return request(self.endpoints[to], method, path, body, headers, **options)

    def configure(self, service, document):
        """Puts the configuration of a service of the shop into the registry."""
        etcdctl(self.endpoints["etcd"], "put", f"/skerry/config/public/shop/{service}", json.dumps(document))

    def instances(self, service):
        """The instances of a service as the dashboard shows them, by id."""
        found = self.request("GET", "/api/registry/services", to="dashboard").json["services"]
        return {i["id"]: i for s in found if s["name"] == service for i in s["instances"]}

    def unsent_events(self, service):
        """The length of the outbox of a service on SQLite."""
        path = self.data / "services" / service / f"{service}.db"
        with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=LIMIT_SECONDS)) as database:
            return database.execute("select count(*) from skerry_outbox").fetchone()[0]

    def pids(self, service):
        """The processes of a service, by instance id."""
        found = {}
        for pid in self.process.children():
            with contextlib.suppress(OSError, ValueError):
                variables = b"\0" + pathlib.Path(f"/proc/{pid}/environ").read_bytes()
                instance = variables.partition(b"\0SKERRY_INSTANCE=")[2].partition(b"\0")[0].decode()
                if instance.startswith(service + "-"):
                    found[instance] = pid
        return found

    def trace(self, trace_id, complete):
        """The spans of a trace with their service names, as soon as `complete` accepts them."""

        def look():
            answer = self.request("GET", f"/api/traces/{trace_id}", to="dashboard")
            if answer.status != 200:
                return None
            trace = answer.json["data"][0]
            names = {key: process["serviceName"] for key, process in trace["processes"].items()}
            spans = [dict(span, service=names[span["processID"]]) for span in trace["spans"]]
            return spans if complete(spans) else None

        return wait_until(f"trace {trace_id}", look)


class EndToEnd(unittest.TestCase):
    """Tests with one running project for all of them."""

    PROJECT = "examples/shop/skerry.yaml"
    OPTIONS = ()
    ENVIRONMENT = {}
    binaries = None

    @classmethod
    def setUpClass(cls):
        cls.shop = Running(ROOT / cls.PROJECT, EndToEnd.binaries, cls.OPTIONS, environment=cls.ENVIRONMENT)
        cls.shop.__enter__()
        has_catalogue = (cls.shop.data / "services/inventory/inventory.db").exists()
        if has_catalogue and "SKERRY_E2E_KAFKA" in os.environ and "--kafka" not in cls.OPTIONS:
            # Sending it to Java brokers that have just started takes two cores, and an order would miss its deadline.
            wait_until("the inventory has sent its catalogue", lambda: cls.shop.unsent_events("inventory") == 0)

    @classmethod
    def tearDownClass(cls):
        cls.shop.__exit__()

    def order(self, user="u1", items=(("SKU-0001", 1),), headers=None):
        body = {"user_id": user, "items": [{"sku": sku, "quantity": quantity} for sku, quantity in items]}
        return self.shop.request("POST", "/api/orders", body, headers)

    def stock(self, sku):
        answer = self.shop.request("GET", f"/api/inventory/{sku}")
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json["stock"]

    def assert_error(self, answer, status, code):
        self.assertEqual(answer.status, status, answer.body)
        self.assertEqual(set(answer.error) - {"details"}, {"code", "message", "trace_id"}, answer.body)
        self.assertEqual(answer.error["code"], code)
        self.assertEqual(answer.error["trace_id"], answer.headers["x-trace-id"])


def main():
    """The program's first argument is the directory of the built programs. Where all is skipped it ends with 77."""
    EndToEnd.binaries = pathlib.Path(sys.argv.pop(1))
    result = unittest.main(verbosity=2, exit=False).result
    if not result.wasSuccessful():
        sys.exit(1)
    if result.skipped and result.testsRun == 0:
        sys.exit(SKIPPED)
