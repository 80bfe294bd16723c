# SPDX-License-Identifier: Apache-2.0
"""The callers of the shop's benchmark: requests at a steady pace, whose latencies count, and as many orders as the shop
completes."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import sqlite3
import threading
import time
import urllib.parse

from dev_session import Session
from processes import wait_until

LIMIT_SECONDS = 60
BETWEEN_LOOKS_SECONDS = 0.005
BETWEEN_COUNTS_SECONDS = 0.05
# Of the data files: who can buy, and of which products there is enough for all orders of a run.
USERS = 500
USERS_FILE = "examples/shop/data/users.jsonl"
PRODUCTS_FILE = "examples/shop/data/products.jsonl"
ENOUGH = 200


def let_pass(seconds):
    threading.Event().wait(max(0, seconds))


class Caller:
    """One caller with a connection of its own."""

    def __init__(self, gateway):
        url = urllib.parse.urlsplit(gateway)
        self.connection = http.client.HTTPConnection(url.hostname, url.port, timeout=LIMIT_SECONDS)

    def ask(self, method, path, body=None, expected=200):
        text = None if body is None else json.dumps(body).encode()
        headers = {} if body is None else {"content-type": "application/json"}
        self.connection.request(method, path, body=text, headers=headers)
        response = self.connection.getresponse()
        answer = response.read()
        if response.status != expected:
            raise RuntimeError(f"{method} {path}: {response.status} {answer.decode(errors='replace')}")
        return json.loads(answer)


class Operation:
    """What is asked of the shop, each time for another order."""

    def __init__(self, name, path, body, state, done):
        self.name = name
        self.path = path
        self.body = body
        self.state = state
        self.done = done
        self.numbers = itertools.count(1)

    def call(self, caller, until_done=False):
        """Gives the id of the order."""
        answer = caller.ask("POST", self.path, self.body(next(self.numbers)), expected=201)
        if until_done and answer["status"] != self.done:
            self.wait_until_done(caller, answer["order_id"])
        return answer["order_id"]

    def wait_until_done(self, caller, order_id):
        def is_done():
            status = caller.ask("GET", self.state + order_id)["status"]
            if status not in ("accepted", self.done):
                raise RuntimeError(f"{self.name}: {order_id} is {status}")
            return status == self.done

        wait_until(f"{self.name}: {order_id} is {self.done}", is_done, LIMIT_SECONDS, BETWEEN_LOOKS_SECONDS)


def lines_of(path):
    with open(path, encoding="utf-8") as file:
        return sum(1 for _ in file)


def plentiful_products():
    with open(PRODUCTS_FILE, encoding="utf-8") as file:
        return [product["sku"] for product in map(json.loads, file) if product["stock"] >= ENOUGH]


PRODUCTS = plentiful_products()


def order_body(number):
    return {"user_id": f"u{number % USERS + 1}",
            "items": [{"sku": PRODUCTS[number % len(PRODUCTS)], "quantity": 1}]}


def order_rows(data, query):
    path = os.path.join(data, "services", "order", "order.db")
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=LIMIT_SECONDS)) as database:
        return database.execute(query).fetchall()


def wait_until_known(data):
    """By events the order service has copies of the users and products, which are filled soon after the first start."""
    wanted = [(lines_of(USERS_FILE), lines_of(PRODUCTS_FILE))]
    query = "select (select count(*) from known_users), (select count(*) from known_products)"
    wait_until("the order service knows all users and products", lambda: order_rows(data, query) == wanted)


def operations():
    return [
        Operation("POST /api/orders", "/api/orders", order_body, "/api/orders/", "completed"),
        Operation("POST /api/points", "/api/points",
                  lambda number: {"order_id": f"points-{number}", "user_id": f"u{number % USERS + 1}",
                                  "amount_cents": 1250}, "/api/points/orders/", "granted"),
        Operation("POST /api/shipments", "/api/shipments",
                  lambda number: {"order_id": f"shipment-{number}", "user_id": f"u{number % USERS + 1}"},
                  "/api/shipments/", "created"),
    ]


def in_threads(count, work):
    """Runs work() in so many threads; a failure is the caller's."""
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        for thread in [pool.submit(work) for _ in range(count)]:
            thread.result()


def paced_latencies(gateway, operation, requests, per_second, callers, until_done=False):
    """The latencies in ms of requests at a steady pace, each counted from the moment when it was due: until its
    response, or until a response says that it is done."""
    numbers = itertools.count()
    latencies = []
    begun = time.monotonic() + 0.1

    def work():
        caller = Caller(gateway)
        while (number := next(numbers)) < requests:
            due = begun + number / per_second
            let_pass(due - time.monotonic())
            operation.call(caller, until_done)
            latencies.append(1000 * (time.monotonic() - due))

    in_threads(callers, work)
    return latencies


def completion_times(gateway, operation, requests):
    """The times in ms from the request until it is done, one request after the other."""
    caller = Caller(gateway)
    times = []
    for _ in range(requests):
        begun = time.monotonic()
        operation.wait_until_done(caller, operation.call(caller))
        times.append(1000 * (time.monotonic() - begun))
    return times


def completed_orders(data):
    """How many orders are completed. Fails where one was cancelled."""
    states = dict(order_rows(data, "select state, count(*) from orders group by state"))
    if states.get("cancelled"):
        raise RuntimeError(f"{states['cancelled']} orders were cancelled")
    return states.get("completed", 0)


class Backlog:
    """Lets only so many orders be on their way, so that what is accepted cannot outrun what is completed."""

    def __init__(self, data, most):
        self.data = data
        self.most = most
        self.accepted = 0
        self.completed = completed_orders(data)
        self.before = self.completed
        self.changed = threading.Condition()

    def enter(self, until):
        """False when there was no room before that time."""
        with self.changed:
            if not self.changed.wait_for(lambda: self.accepted - (self.completed - self.before) < self.most,
                                         until - time.monotonic()):
                return False
            self.accepted += 1
            return True

    def look(self):
        completed = completed_orders(self.data)
        with self.changed:
            self.completed = completed
            self.changed.notify_all()
        return completed


def counted_orders(session: Session, operation: Operation, orders: int, callers: int, most_on_their_way: int) -> float:
    """Completes this many orders, and returns their rate per second."""
    gateway = session.endpoints()["gateway"]
    backlog = Backlog(session.data, most_on_their_way)
    numbers = itertools.count()
    begun = time.monotonic()

    def work() -> None:
        caller = Caller(gateway)
        while next(numbers) < orders:
            if not backlog.enter(time.monotonic() + LIMIT_SECONDS):
                raise RuntimeError(f"the backlog of orders stayed full for {LIMIT_SECONDS} s")
            operation.call(caller)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        load = pool.submit(in_threads, callers, work)
        while not load.done():
            backlog.look()
            let_pass(BETWEEN_COUNTS_SECONDS)
        load.result()
    wait_until("the accepted orders are completed", lambda: backlog.look() - backlog.before >= orders)
    return orders / (time.monotonic() - begun)


def sustained_orders(session, operation, seconds, warm_up, callers, most_on_their_way):
    """Orders completed per second, while so many at the most are on their way, and the processor time in ms that the
    platform and the services spend on each."""
    gateway = session.endpoints()["gateway"]
    backlog = Backlog(session.data, most_on_their_way)
    begun = time.monotonic()
    until = begun + warm_up + seconds

    def work():
        caller = Caller(gateway)
        while time.monotonic() < until and backlog.enter(until):
            operation.call(caller)

    marks: list[tuple[float, int]] = []
    used_before = 0
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        load = pool.submit(in_threads, callers, work)
        while (now := time.monotonic()) < until:
            completed = backlog.look()
            if now >= begun + warm_up:
                if not marks:
                    used_before = session.processor_seconds()
                marks.append((now, completed))
            let_pass(BETWEEN_COUNTS_SECONDS)
        used, ended = session.processor_seconds() - used_before, backlog.look()
        load.result()
    wait_until("the accepted orders are completed", lambda: backlog.look() - backlog.before >= backlog.accepted)
    (first_time, first), (last_time, last) = marks[0], marks[-1]
    return (last - first) / (last_time - first_time), 1000 * used / (ended - first)
