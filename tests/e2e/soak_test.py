# SPDX-License-Identifier: Apache-2.0
"""The extended shop under steady load, for faults that need time (./dev soak).

In each round, services crash, restart, wake and sleep, routes and configuration change, and names and labels come and
go. A round ends when the books add up, and then everything that could leak is measured. SKERRY_SOAK_MINUTES makes the
run last that long, instead of a few rounds.
"""

import contextlib
import json
import os
import pathlib
import random
import re
import signal
import sqlite3
import subprocess
import tempfile
import threading
import time
import unittest

import books
import growth
import memory
import on_events
import running
from console import ctl, export_calls
from log_collector import attributes
from running import Running, request, wait_until

MINUTES = float(os.environ.get("SKERRY_SOAK_MINUTES", "0"))
MIN_ROUNDS = 3
# Orders between two disturbances, and the pause after each order.
ORDERS_PER_STEP = 20 if MINUTES else 4
ORDER_INTERVAL_SECONDS = 0.1
VISITORS_PER_ROUND = 5 if MINUTES else 1
MAX_SECONDS_CALLED_HEALTHY = 30
# The others live through the whole run, so that their leaks add up.
CRASHING, RESTARTING, LASTING = ("payment", "logistics"), ("inventory", "points"), ("order", "user", "reports")
WITH_TABLES = ("order", "user", "inventory", "payment", "points", "logistics")
HISTORY_KEY = re.compile("/skerry/config-(history|timeline|content)/")
ROUTES = "  routes:\n"
# The stores index what they keep, and by default take hours to fill. With these times they are full after a few
# minutes, and from then on must give back as much as they take.
SHORT_RETENTION = """\
telemetry:
  traces: {retention: 3m}
  logs: {retention: 3m}
  analysis: {span_metrics: {idle_timeout: 1m}}
  metrics: {retention: 3m}
"""


class Soak(on_events.WithShop):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        example = running.ROOT / "examples/shop"
        (folder / "reports").symlink_to(example / "reports")
        cls.text = (example / "extended.yaml").read_text().replace("idle_timeout: 5s", "idle_timeout: 1s")
        cls.text = SHORT_RETENTION + cls.text
        (folder / "skerry.yaml").write_text(cls.text)
        cls.shop = cls.enterClassContext(Running(folder / "skerry.yaml", running.EndToEnd.binaries))
        on_events.wait_for_copies(cls.shop)

    def setUp(self):
        self.users = [user for user, cents in books.seed("accounts.jsonl", "user_id", "balance_cents").items()
                      if cents > 10_000_000]
        self.products = [sku for sku, stock in books.seed("products.jsonl", "sku", "stock").items() if stock > 100]
        self.accepted = set()
        self.failures = []
        self.failing_since = None
        self.history_rows, self.orders_before = self.rows()[1], 0

    def ctl(self, *words):
        return ctl(*words, "--data", str(self.shop.data), SKERRY_ETCD=self.shop.endpoints["etcd"])

    def service(self, name):
        return self.shop.request("GET", f"/api/project/services/{name}", to="dashboard").json

    def says_healthy(self):
        return re.match(r"All \d+ services are healthy", self.ctl("status")) is not None

    def observe(self, answer):
        """Fails if the status is healthy although requests have been failing for half a minute."""
        if answer.status < 500:
            self.failing_since = None
            return
        self.failing_since = self.failing_since or time.monotonic()
        if time.monotonic() - self.failing_since > MAX_SECONDS_CALLED_HEALTHY:
            self.assertFalse(self.says_healthy(), f"the status is healthy, but requests fail with {answer.body}")

    def buy(self, done):
        try:
            while not done.wait(ORDER_INTERVAL_SECONDS):
                answer = self.order(random.choice(self.users), [(random.choice(self.products), 1)])
                self.observe(answer)
                # No disturbance touches the order service, which accepts an order without asking the others.
                self.assertEqual(answer.status, 201, answer.body)
                self.accepted.add(answer.json["order_id"])
        except (AssertionError, OSError) as failure:
            self.failures.append(failure)

    @contextlib.contextmanager
    def under_load(self):
        done = threading.Event()
        buyer = threading.Thread(target=self.buy, args=(done,))
        buyer.start()
        try:
            yield
        finally:
            done.set()
            buyer.join()
        self.assertEqual(self.failures, [])

    def wait_for_orders(self):
        wanted = len(self.accepted) + ORDERS_PER_STEP
        wait_until("orders go on", lambda: self.failures or len(self.accepted) >= wanted)

    def crash_a_service(self, number):
        name = CRASHING[number % len(CRASHING)]
        (victim,) = self.shop.pids(name).values()
        os.kill(victim, signal.SIGKILL)
        wait_until(f"{name} is back", lambda: any(each.get("pid") != victim and each["state"] == "ready"
                                                  for each in self.service(name)["instances"]))

    def restart_a_service(self, number):
        self.ctl("restart", RESTARTING[number % len(RESTARTING)])

    def change_routes(self, number):
        route = f"    - {{path_prefix: /round-{number}, service: user, rewrite: {{prefix: /api/users}}}}\n"
        draft = self.shop.project.with_suffix(".new")
        draft.write_text(self.text.replace(ROUTES, ROUTES + route))
        draft.replace(self.shop.project)
        wait_until("the new route answers", lambda: self.shop.request("GET", f"/round-{number}/u1").status == 200)

    def change_configuration(self, number):
        document = self.shop.project.with_name("order.json")
        document.write_text(json.dumps({"mode": "events", "max_items": 10 + number % 40}))
        self.ctl("config", "put", "shop/order", str(document), "--wait")

    def send_visitors(self, number):
        """Senders, labels, paths and service names that appear once."""
        sidecar = re.findall(r"reports-\d+ .* api=(\S+)", self.shop.output())[-1]
        for visitor in (f"visitor-{number}-{index}" for index in range(VISITORS_PER_ROUND)):
            export_calls(self.shop, [visitor], f"GET /{visitor}")
            point = {"timeUnixNano": time.time_ns(), "asInt": "1", "attributes": attributes({"guest": visitor})}
            metrics = {"resource": {"attributes": attributes({"service.name": "visitors"})},
                       "scopeMetrics": [{"metrics": [{"name": "visits", "gauge": {"dataPoints": [point]}}]}]}
            sent = self.shop.request("POST", "/v1/metrics", {"resourceMetrics": [metrics]}, to="otlp_http")
            self.assertEqual(sent.status, 200, sent.body)
            for path in (f"/{visitor}", f"/api/users/{visitor}", f"/api/orders/{visitor}/{visitor}"):
                self.assertEqual(self.shop.request("GET", path).status, 404)
        self.assertEqual(request(sidecar, "GET", f"/call/visitor-{number}/x").status, 503)

    def rows(self):
        """The rows of work in progress, and those that record the orders."""
        tables = [item for name in WITH_TABLES for item in growth.rows_of(self.shop.data, name).items()]
        work = sum(count for table, count in tables if table in growth.WORK_TABLES)
        return work, sum(count for _, count in tables) - work

    def measure(self):
        sample = growth.of_process("the platform", self.shop.process.pid)
        sample["series of the platform"] = growth.series_at(self.shop.endpoints["admin"])
        # Each start of a process brings new series, which must take the places of its predecessor's. A few rounds
        # end before every service has been scraped.
        if MINUTES:
            sample["series in the collector"] = growth.live_series(self.shop.endpoints["trace_query"], WITH_TABLES)
        for name in LASTING:
            (instance,) = self.service(name)["instances"]
            sample |= growth.of_process(name, instance["pid"])
            sample[f"series of {name}"] = growth.series_at("http://" + instance["registration"]["admin_address"])
        keys = running.etcdctl(self.shop.endpoints["etcd"], "get", "--prefix", "--keys-only", "").split()
        # A document's history grows by design, up to a limit that a soak does not reach.
        sample["keys in the registry"] = sum(not HISTORY_KEY.match(key) for key in keys)
        work, history = self.rows()
        sample["rows of work in progress"] = work
        sample["rows for each order"] = (history - self.history_rows) / (len(self.accepted) - self.orders_before)
        self.history_rows, self.orders_before = history, len(self.accepted)
        return sample

    def play_round(self, number):
        with self.under_load():
            for disturb in (self.crash_a_service, self.restart_a_service, self.change_routes, self.change_configuration,
                            self.send_visitors):
                disturb(number)
                self.wait_for_orders()
        books.wait_until_they_add_up(self.shop.data, running.LIMIT_SECONDS)
        stored = {order for (order,) in books.rows(self.shop.data, "order", "select order_id from orders")}
        self.assertEqual(stored, self.accepted)
        newest = max(books.completed(self.shop.data))
        wait_until("risk has reviewed", lambda: self.shop.request("GET", f"/api/reviews/{newest}").status == 200)
        wait_until("risk sleeps", lambda: self.service("risk")["state"] == "sleeping")
        books.wait_until_they_add_up(self.shop.data, running.LIMIT_SECONDS)
        wait_until("the sent events are deleted", lambda: not any(
            books.rows(self.shop.data, name, "select 1 from skerry_outbox") for name in WITH_TABLES))

    def rename_table(self, old, new):
        path = self.shop.data / "services/points/points.db"
        with contextlib.closing(sqlite3.connect(path, timeout=running.LIMIT_SECONDS)) as database:
            database.execute(f"alter table {old} rename to {new}")

    def test_a_service_that_runs_and_fails_every_request_is_not_called_healthy(self):
        def is_noticed():
            answer = self.shop.request("GET", "/api/points/u1")
            self.assertEqual(answer.status, 500, answer.body)
            self.observe(answer)
            return not self.says_healthy()

        wait_until("the status is healthy", self.says_healthy)
        self.rename_table("balances", "moved")
        self.addCleanup(self.rename_table, "moved", "balances")
        wait_until("the status shows the failures", is_noticed)

    def test_nothing_keeps_growing_and_the_books_add_up(self):
        end, samples = time.monotonic() + MINUTES * 60, []
        while len(samples) < MIN_ROUNDS or time.monotonic() < end:
            self.play_round(len(samples))
            samples.append(self.measure())
            print(f"round {len(samples)}: {len(self.accepted)} orders, "
                  f"{samples[-1]['memory of the platform in MiB']:.0f} MiB in the platform", flush=True)
        for name in samples[0]:
            print(f"{name}: from {samples[0][name]:.0f} to {samples[-1][name]:.0f}")
        self.assertFalse(growth.growing(samples))


class Growth(unittest.TestCase):
    def test_a_leak_is_found(self):
        samples = [{"descriptors of order": 20 + number, "threads of order": 7} for number in range(30)]
        (found,) = growth.growing(samples)
        self.assertIn("descriptors of order keeps growing: 20 21 22", found)

    def test_memory_is_measured_unless_a_sanitizer_answers(self):
        program = running.EndToEnd.binaries / "skerry"
        asked = subprocess.run([program, "--version"], env={"ASAN_OPTIONS": "help=1", "TSAN_OPTIONS": "help=1"},
                               capture_output=True, text=True, check=True)
        self.assertEqual(memory.is_sanitized(program), "Sanitizer" in asked.stderr)

    def test_noise_and_a_cache_that_fills_once_are_no_leak(self):
        self.assertFalse(growth.keeps_growing([50, 90, 48, 55, 47, 95, 52, 49, 99], 8))
        self.assertFalse(growth.keeps_growing([10, 30, 50, 70, 80, 80, 80, 81, 80], 8))


if __name__ == "__main__":
    running.main()
