# SPDX-License-Identifier: Apache-2.0
"""A fault in the shop raises one alert that names it, with the short windows of examples/shop/alerts.yaml."""

import contextlib
import os
import pathlib
import signal
import sqlite3
import tempfile
import threading
import unittest
from collections.abc import Callable, Iterator
from typing import Any

import running
import standalone
from alerting import MockReceiver, skerry
from console import ctl
from running import wait_until

ORDER = {"user_id": "u1", "items": [{"sku": "SKU-1929", "quantity": 1}]}


class Faults(unittest.TestCase):
    """One shop for all faults, each in another service."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        cls.receiver = cls.enterClassContext(MockReceiver())
        text = (running.ROOT / "examples/shop/alerts.yaml").read_text()
        text = text.replace("# receivers:", "receivers:").replace("http://127.0.0.1:9000", cls.receiver.url)
        # Only the injected fault may be slow, however busy the machine is.
        text = text.replace(", latency: 1s", "").replace("latency: 300ms", "latency: 1s")
        text = text.replace("program: shop-user", "program: user.sh")
        cls.user_program = cls.folder / "user.sh"
        cls.user_program.write_text(f'#!/bin/sh\nexec "{standalone.binary("shop-user")}" "$@"\n')
        cls.user_program.chmod(0o700)
        (cls.folder / "skerry.yaml").write_text(text)
        cls.shop = cls.enterClassContext(running.Running(cls.folder / "skerry.yaml", running.EndToEnd.binaries))
        # A slow build on a busy machine cannot evaluate all rules twice a second, and is right to say so.
        ctl("silences", "add", "alertname=RulesLate", "--comment", "busy", "--author", "test", "--data",
            str(cls.shop.data))
        cls.shop.request("POST", "/api/orders", ORDER)
        calls = '/api/v1/query?query=traces_service_graph_request_total{client="order",server=~"user|payment"}'
        wait_until("the service graph", lambda: len(cls.query(calls.replace('"', "%22"))["data"]["result"]) >= 2)

    @classmethod
    def query(cls, path: str) -> Any:
        path = path.replace("{", "%7B").replace("}", "%7D").replace("|", "%7C")
        return cls.shop.request("GET", path, to="trace_query").json

    def setUp(self) -> None:
        # On a busy machine, a service may have taken longer than `down_for` to start.
        wait_until("no service is down", lambda: "ServiceDown" not in str(self.query("/api/v1/alerts")))
        wait_until("every notified alert is resolved",
                   lambda: len(self.notified("firing")) == len(self.notified("resolved")))
        self.receiver.posts.clear()

    def notified(self, status: str) -> list[dict[str, Any]]:
        alerts = [alert for post in list(self.receiver.posts) for alert in post.json["alerts"]]
        return [alert for alert in alerts if alert["status"] == status]

    @contextlib.contextmanager
    def load(self, request: Callable[[], object], clients: int) -> Iterator[None]:
        done = threading.Event()

        def repeat() -> None:
            while not done.wait(0.1):
                request()

        threads = [threading.Thread(target=repeat) for _ in range(clients)]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            done.set()
            for thread in threads:
                thread.join()

    def orders(self, clients: int) -> contextlib.AbstractContextManager[None]:
        return self.load(lambda: self.shop.request("POST", "/api/orders", ORDER), clients)

    def wait_for_symptom_in_order(self) -> None:
        path = "/api/v2/alerts?active=false&filter=service=order&filter=alertname=ServiceFailing"
        wait_until("order fails too, and is inhibited", lambda: self.query(path))

    def only_alert(self, service: str, *names: str) -> dict[str, Any]:
        """Waits until the shop has recovered. Returns the one alert that was notified."""
        unsilenced = "/api/v2/alerts?silenced=false"
        try:
            wait_until("the alerts end", lambda: not self.query(unsilenced) and self.notified("resolved"))
        except AssertionError as error:
            self.fail(f"{error}: {[alert['labels'] for alert in self.query(unsilenced)]}")
        self.assertEqual([post.json["status"] for post in self.receiver.posts], ["firing", "resolved"],
                         [post.json["commonLabels"] for post in self.receiver.posts])
        (alert,) = self.notified("firing")
        self.assertIn(alert["labels"]["alertname"], names)
        self.assertEqual(alert["labels"]["service"], service)
        self.assertIn(service, alert["annotations"]["summary"])
        trace = alert["context"]["traces"][0]
        self.assertIn(trace["url"], alert["annotations"]["traces"])
        self.assertEqual(self.query(trace["url"])["data"][0]["traceID"], trace["trace_id"])
        self.assertIn(alert["context"]["logs"][0]["message"].replace("\n", " "), alert["annotations"]["logs"])
        return alert

    def test_a_slow_database(self) -> None:
        (path,) = (self.shop.data / "services/payment").glob("*.db")
        with contextlib.closing(sqlite3.connect(path, timeout=running.LIMIT_SECONDS)) as database, self.orders(8):
            database.execute("begin immediate")
            self.receiver.wait("/alerts")
            self.wait_for_symptom_in_order()
            database.rollback()
        # The charges are slow, and they fail when their callers give up.
        alert = self.only_alert("payment", "ServiceSlow", "ServiceFailing")
        slowest = max(alert["context"]["traces"], key=lambda trace: trace["duration_seconds"])
        self.assertEqual(slowest["service"], "payment")
        self.assertGreater(slowest["duration_seconds"], 1)

    def test_a_failing_release(self) -> None:
        document = self.folder / "payment.json"
        document.write_text('{"processing_time_ms": 0}')
        done = skerry("ctl", "config", "put", "shop/payment", str(document), "--comment", "prepare v2",
                      "--etcd", self.shop.endpoints["etcd"])
        self.assertEqual(done.returncode, 0, done.stderr)

        def both_releases() -> None:
            for release in ("v1", "v2"):
                self.shop.request("GET", "/api/accounts/u1", headers={"x-release": release})

        with self.load(both_releases, 2):
            self.receiver.wait("/alerts")
            (shown,) = [alert for alert in self.query("/api/v1/alerts")["data"]["alerts"]
                        if alert["state"] == "firing" and alert["labels"]["alertname"] != "RulesLate"]
            self.assertEqual(shown["context"]["traces"][0]["reason"], "failed")
            self.assertIn("prepare v2", skerry("ctl", "alerts", "--details", "--data", str(self.shop.data)).stdout)
        alert = self.only_alert("payment-v2", "ServiceFailing")
        self.assertEqual(alert["context"]["traces"][0]["operation"], "GET /api/accounts/{user_id}")
        self.assertIn("no such column: currency", alert["annotations"]["logs"])
        self.assertIn("prepare v2", alert["annotations"]["config_changes"])

    def test_a_dead_service(self) -> None:
        # The supervisor cannot restart a program that is not executable.
        self.user_program.chmod(0o600)
        (pid,) = self.shop.pids("user").values()
        os.kill(pid, signal.SIGKILL)
        with self.orders(2):
            self.receiver.wait("/alerts")
            self.wait_for_symptom_in_order()
            self.user_program.chmod(0o700)
        alert = self.only_alert("user", "ServiceDown")
        self.assertEqual([alert["context"]["traces"][0][key] for key in ("service", "reason")], ["order", "failed"])


if __name__ == "__main__":
    running.main()
