# SPDX-License-Identifier: Apache-2.0
"""Orders on events while the broker, services, whole machines and the database are killed and frozen by a seeded
schedule. Every accepted order ends as it should, the books add up, and nothing is sold or reported twice.

SKERRY_FAULT_ORDERS is the number of orders. SKERRY_FAULT_ROUNDS is the number of rounds of three overlapping faults,
by default one for every 500 orders. SKERRY_FAULT_SEED repeats the orders and the schedule of an earlier run, though not
its exact timing.

    SKERRY_FAULT_ORDERS=10000 python3 -B tests/e2e/fault_schedule_test.py build/release/bin OnPostgres
"""

import collections
import concurrent.futures
import dataclasses
import functools
import http.client
import os
import pathlib
import random
import tempfile
import time
import typing
import unittest

import books
import fault_schedule
import on_events
import running
from postgres_server import PostgresServer
from running import wait_until
from shop_machines import SERVICES, Shop

ORDERS = int(os.environ.get("SKERRY_FAULT_ORDERS", "100"))
SEED = int(os.environ.get("SKERRY_FAULT_SEED", random.randrange(1_000_000)))
ROUNDS = int(os.environ.get("SKERRY_FAULT_ROUNDS", max(1, ORDERS // 500)))
BUYERS = 8
# After this time a buyer repeats its request on the other machine, while the first may still take effect.
REQUEST_TIMEOUT_SECONDS = 1
LIMIT_SECONDS = 300
# For each kind of purchase: its share, and the states and reasons that it may end with.
KINDS = {
    "kept": (76, {("completed", "")}),
    "cancelled": (10, {("cancelled", "cancelled on request")}),
    "poor": (4, {("cancelled", "PAYMENT_DECLINED")}),
    "far": (5, {("cancelled", "ADDRESS_NOT_SERVED")}),
    "scarce": (5, {("completed", ""), ("cancelled", "OUT_OF_STOCK")}),
}
USERS = {"poor": range(551, 576), "far": range(576, 601)}
STOCKS = books.seed("products.jsonl", "sku", "stock")
PRICES = books.seed("products.jsonl", "sku", "price_cents")
# The cheap ones are within the means of the users whose country is not served.
PLENTIFUL = [sku for sku in STOCKS if STOCKS[sku] >= 200 and PRICES[sku] <= 10_000]
SCARCE = [sku for sku in STOCKS if 1 < STOCKS[sku] < 8][:ROUNDS]


@dataclasses.dataclass
class Purchase:
    number: int
    kind: str
    body: dict[str, typing.Any]
    order_id: str = ""


def plan_purchases(chance: random.Random) -> list[Purchase]:
    purchases = []
    for number, kind in enumerate(chance.choices(list(KINDS), [share for share, _ in KINDS.values()], k=ORDERS)):
        # The buyers of one round compete for one scarce product.
        skus = ([SCARCE[number * ROUNDS // ORDERS % len(SCARCE)]] if kind == "scarce" else
                chance.sample(PLENTIFUL, 1 if kind in USERS else chance.randint(1, 3)))
        body = {"user_id": f"u{chance.choice(USERS.get(kind, range(1, 501)))}",
                "items": [{"sku": sku, "quantity": 1} for sku in skus]}
        purchases.append(Purchase(number, kind, body))
    return purchases


class OnSqlite(unittest.TestCase):
    def open_server(self) -> PostgresServer | None:
        return None

    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        server = self.open_server()
        self.shop = Shop(folder, server)
        if server:
            books.SERVERS[self.shop.data] = server
        self.ended = False
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(BUYERS))
        self.addCleanup(setattr, self, "ended", True)
        self.enterContext(self.shop.started())
        on_events.wait_for_copies(self.shop)

    def ask(self, purchase: Purchase, method: str, path: str, body: object = None) -> typing.Any:
        """Repeats the request on the machines in turn until it succeeds. Only an outage may make it fail."""
        ports = collections.deque(self.shop.order_ports)
        ports.rotate(purchase.number)

        def attempt() -> typing.Any:
            assert not self.ended, "the test has ended"
            ports.rotate()
            try:
                answer = running.request(f"http://127.0.0.1:{ports[0]}", method, path, body,
                                         {"idempotency-key": f"purchase {purchase.number}"}, REQUEST_TIMEOUT_SECONDS)
            except (OSError, http.client.HTTPException):
                return None
            if answer.status in (200, 201):
                return answer.json
            # UNKNOWN: the database died during a commit.
            self.assertIn(answer.error["code"], ("UNAVAILABLE", "DEADLINE_EXCEEDED", "UNKNOWN"), answer.body)
            return None

        return wait_until(f"{method} {path} of {purchase}", attempt, LIMIT_SECONDS)

    def buy(self, purchase: Purchase) -> None:
        purchase.order_id = self.ask(purchase, "POST", "/api/orders", purchase.body)["order_id"]
        if purchase.kind == "cancelled":
            self.ask(purchase, "POST", f"/api/orders/{purchase.order_id}/cancel")

    def has_ended(self, purchase: Purchase) -> bool:
        return self.ask(purchase, "GET", f"/api/orders/{purchase.order_id}")["status"] in ("completed", "cancelled")

    def wait_for(self, what: str, condition: typing.Callable[[], object]) -> None:
        def look() -> object:
            self.shop.restart_failed_starts()
            return condition()

        wait_until(what, look, LIMIT_SECONDS)

    def run_round(self, purchases: list[Purchase], faults: list[fault_schedule.Fault]) -> None:
        """The faults begin once the shop has recovered from the last ones, when this round's first orders end."""
        half = len(purchases) // 2
        first = [self.pool.submit(self.buy, purchase) for purchase in purchases[:half]]
        for purchase, bought in zip(purchases[:4], first, strict=False):
            self.wait_for("an order is accepted", bought.done)
            bought.result()
            self.wait_for(f"{purchase} has ended", functools.partial(self.has_ended, purchase))
        second = [self.pool.submit(self.buy, purchase) for purchase in purchases[half:]]
        fault_schedule.run_round(self.shop, faults)
        self.wait_for("all orders are accepted", lambda: all(bought.done() for bought in first + second))
        for bought in first + second:
            bought.result()

    def count(self, service: str, rows: str) -> int:
        return int(books.rows(self.shop.data, service, f"select count(*) from {rows}")[0][0])

    def wait_until_idle(self) -> None:
        self.wait_for("every order has ended",
                      lambda: self.count("order", "skerry_saga where state not in ('completed', 'cancelled')") == 0)
        self.wait_for("the outboxes are empty",
                      lambda: not any(self.count(service, "skerry_outbox") for service in SERVICES))
        self.wait_for("every buyer has a mail about the end of the order", lambda: ORDERS == self.count(
            "order", "orders join sent_mails using (order_id) where subject = 'Your order is ' || state"))

    def check_orders(self, purchases: list[Purchase]) -> dict[str, str]:
        """Returns the state of each order."""
        ends = {order: (state, reason) for order, state, reason in
                books.rows(self.shop.data, "order", "select order_id, state, reason from orders")}
        self.assertEqual(sorted(ends), sorted(purchase.order_id for purchase in purchases), "one order per purchase")
        self.assertEqual([(p, ends[p.order_id]) for p in purchases if ends[p.order_id] not in KINDS[p.kind][1]], [])
        for sku in SCARCE:
            sold = [ends[p.order_id][0] == "completed" for p in purchases if p.body["items"][0]["sku"] == sku]
            self.assertEqual(sum(sold), min(len(sold), STOCKS[sku]), f"how often {sku} was sold")
        self.assertEqual(books.problems(self.shop.data), [])
        return {order: state for order, (state, _) in ends.items()}

    def check_reports(self, states: dict[str, str]) -> int:
        """Each change of an order is one event, in order. Returns how many were sent again under the same id."""
        lines = on_events.kcat(self.shop.kafka, "-C", "-t", "shop.orders", "-e", "-f", r"%k,%h\n").decode().splitlines()
        reports: dict[str, dict[str, str]] = collections.defaultdict(dict)
        for line in lines:
            order, *pairs = line.split(",")
            headers = dict(pair.split("=", 1) for pair in pairs)
            reports[order][headers["ce_id"]] = f"{int(headers['ce_sequence'])} {headers['ce_type']}"
        accepted, completed = "1 shop.OrderAccepted", "2 shop.OrderCompleted"
        histories = {"completed": [[accepted, completed]],
                     "cancelled": [[accepted, "2 shop.OrderCancelled"], [accepted, completed, "3 shop.OrderCancelled"]]}
        self.assertEqual(reports.keys(), states.keys())
        self.assertEqual([(order, events) for order, events in reports.items()
                          if list(events.values()) not in histories[states[order]]], [])
        self.assertEqual(on_events.dead_letter_topics(self.shop.kafka), [])
        return len(lines) - sum(map(len, reports.values()))

    def test_every_accepted_order_ends_once_and_the_books_add_up(self) -> None:
        print(f"\nSKERRY_FAULT_ORDERS={ORDERS} SKERRY_FAULT_SEED={SEED}", flush=True)
        begun = time.monotonic()
        purchases = plan_purchases(random.Random(SEED))
        rounds = fault_schedule.schedule(SEED, ROUNDS)
        for number, faults in enumerate(rounds):
            print(f"{time.monotonic() - begun:5.0f} s: " + ", ".join(
                f"{fault.action} {fault.victim} for {fault.duration:.1f} s" for fault in faults), flush=True)
            self.run_round(purchases[number * ORDERS // ROUNDS:(number + 1) * ORDERS // ROUNDS], faults)
        self.wait_until_idle()
        states = self.check_orders(purchases)
        repeated = self.check_reports(states)
        for service in () if self.shop.server else SERVICES:
            self.assertEqual(books.rows(self.shop.data, service, "pragma integrity_check"), [("ok",)])
        for process in self.shop.processes():
            self.assertNotIn("Sanitizer", process.log.read_text(errors="replace"))
        actions = collections.Counter(fault.action for faults in rounds for fault in faults)
        print(f"{dict(collections.Counter(states.values()))} after {dict(actions)} in {time.monotonic() - begun:.0f} s;"
              f" {repeated} events of orders were sent twice with the same id", flush=True)


class OnPostgres(OnSqlite):
    def open_server(self) -> PostgresServer:
        return self.enterContext(PostgresServer())


if __name__ == "__main__":
    running.main()
