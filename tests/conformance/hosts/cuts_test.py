# SPDX-License-Identifier: Apache-2.0
"""The shop on three hosts, each in a network namespace, while the link of the one that sends the alerts is cut and
restored. It fails if the books do not add up or a receiver misses a cut, and prints the figures. It needs root.

    cuts_test.py BINARIES [--cuts 5] [--mode sync|events]
"""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import secrets
import subprocess
import sys
import tempfile
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))
import books
import running
from alerting import MockReceiver
from postgres_server import PostgresServer
from running import Process, request, wait_until

HUB = "10.77.0.1"
NAMES = ("a", "b", "c")
ORDERS_PER_SECOND = 5
LIMIT = 240


def ip(*words, inside=()):
    subprocess.run([*inside, "ip", *words], check=True)


class Host:
    def __init__(self, stack, name, folder, binaries, variables):
        self.name, self.data, self.variables = name, folder / name, variables
        self.address = f"10.77.0.{11 + NAMES.index(name)}"
        self.gateway = f"http://{self.address}:8080"
        self.skerry = binaries / "skerry"
        holder = stack.enter_context(Process(["unshare", "--net", "sh", "-c", "echo inside; exec sleep infinity"]))
        holder.wait_for("inside")
        self.inside = ["nsenter", "--net", "--target", str(holder.pid)]
        ip("link", "add", f"to-{name}", "type", "veth", "peer", "name", "eth0", "netns", str(holder.pid))
        ip("link", "set", f"to-{name}", "master", "hub", "up")
        for words in (("link", "set", "lo", "up"), ("address", "add", f"{self.address}/24", "dev", "eth0"),
                      ("link", "set", "eth0", "up")):
            ip(*words, inside=self.inside)
        self.process = stack.enter_context(Process(
            [*self.inside, self.skerry, "run", folder / "skerry.yaml", "--data", self.data, "--output", "text",
             "--host-address", self.address, "--host-name", name], env=variables, limit=LIMIT))
        self.process.wait_for("(?m)^ready in ")

    def ctl(self, *words):
        return subprocess.run([*self.inside, self.skerry, "ctl", *words, "--data", self.data], env=self.variables,
                              text=True, capture_output=True, timeout=LIMIT, check=False).stdout

    def hosts(self):
        return json.loads(self.ctl("hosts", "--json"))["hosts"]


class Orders:
    """`done` has when each was sent, and its status."""

    def __init__(self):
        self.gateway = None
        self.done = []
        self.stopping = threading.Event()
        stocks = books.seed("products.jsonl", "sku", "stock")
        prices = books.seed("products.jsonl", "sku", "price_cents")
        self.skus = sorted((sku for sku in stocks if stocks[sku] > 50), key=prices.get)[:200]
        self.users = list(books.seed("users.jsonl", "user_id", "name"))

    def place(self, gateway):
        sent = time.monotonic()
        body = {"user_id": random.choice(self.users), "items": [{"sku": random.choice(self.skus), "quantity": 1}]}
        try:
            status = request(gateway, "POST", "/api/orders", body).status
        except OSError:
            status = 599
        self.done.append((sent, status))

    def run(self):
        with concurrent.futures.ThreadPoolExecutor(100) as pool:
            while not self.stopping.wait(1 / ORDERS_PER_SECOND):
                if self.gateway:
                    pool.submit(self.place, self.gateway)


def start_engines(stack, folder, binaries, mode):
    ip("link", "set", "lo", "up")
    ip("link", "add", "hub", "type", "bridge")
    ip("address", "add", f"{HUB}/24", "dev", "hub")
    ip("link", "set", "hub", "up")
    etcd = f"http://{HUB}:2379"
    stack.enter_context(Process(["etcd", "--data-dir", folder / "etcd", "--listen-client-urls", etcd,
                                 "--advertise-client-urls", etcd])).wait_for("ready to serve")
    stack.enter_context(Process([binaries / "skerry", "kafka", "--data", folder / "kafka", "--listen", f"{HUB}:9092"],
                                env=running.clean_environment())).wait_for("ready")
    database = stack.enter_context(PostgresServer(HUB))
    receiver = stack.enter_context(MockReceiver(HUB))
    shop = (running.ROOT / "examples/shop/skerry.yaml").read_text().replace("mode: sync", f"mode: {mode}")
    hook = {"name": "team", "webhook_configs": [{"url": receiver.url + "/hook"}]}
    platform = {"etcd": etcd, "kafka": f"{HUB}:9092", "database": database.url}
    (folder / "skerry.yaml").write_text(
        f"{shop}platform: {json.dumps(platform)}\ntelemetry: {json.dumps({'alerts': {'receivers': [hook]}})}\n")
    return database, receiver


def cut_once(hosts, orders, database, receiver):
    """Returns the orders of the next five seconds, and the seconds until they had ended and until the message."""
    sender = next(one["name"] for one in hosts[0].hosts() if one["sends_alerts"])
    victim = next(one for one in hosts if one.name == sender)
    survivor = next(one for one in hosts if one is not victim)
    orders.gateway = survivor.gateway
    before = len(orders.done)
    wait_until("orders flow", lambda: len(orders.done) > before + 3 * ORDERS_PER_SECOND)
    earlier = len(receiver.posts)

    def heard(status):
        return any(alert["status"] == status and f"host {victim.name}" in json.dumps(alert["annotations"])
                   for post in receiver.posts[earlier:] for alert in post.json["alerts"])

    def open_orders():
        return {row[0] for row in database.rows(
            "order", "select order_id from orders where state not in ('completed', 'cancelled')")}

    ip("link", "set", f"to-{victim.name}", "nomaster")
    cut = time.monotonic()
    wait_until("five seconds of orders", lambda: orders.done[-1][0] > cut + 5, LIMIT)
    waiting = open_orders()
    wait_until("these orders end", lambda: not waiting & open_orders(), LIMIT, interval=0.5)
    flowing = time.monotonic() - cut
    wait_until("the receiver hears of it", lambda: heard("firing"), LIMIT,
               details=lambda: survivor.ctl("status") + survivor.ctl("hosts"))
    told = time.monotonic() - cut
    orders.gateway = None
    ip("link", "set", f"to-{victim.name}", "master", "hub")
    for one in hosts:
        wait_until("all are up", lambda one=one: {host["state"] for host in one.hosts()} == {"up"}, LIMIT,
                   interval=1)
    # The new sender has missed that host before, during its own cut, and a relapse is resolved only after five minutes.
    wait_until("the receiver hears of the return", lambda: heard("resolved"), LIMIT + 300,
               details=lambda: survivor.ctl("status"))
    return [status for sent, status in orders.done if cut <= sent <= cut + 5], flowing, told


def drill(stack, options, mode):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="skerry-hosts-")))
    database, receiver = start_engines(stack, folder, options.binaries, mode)
    variables = running.clean_environment() | {"SKERRY_SERVICE_TOKEN": secrets.token_hex(16)}
    hosts = [Host(stack, name, folder, options.binaries, variables) for name in NAMES]

    def connections():
        return database.rows("public", "select count(*) from pg_stat_activity "
                                       "where backend_type = 'client backend'")[0][0] - 1

    # The pools grow while the shops copy their seed data.
    at_start = connections()
    wait_until("three idle shops fit 100 connections", lambda: connections() < 100, 60, interval=1,
               details=lambda: str(connections()))
    print(f"{mode}: three shops have {at_start} connections at their start, and {connections()} when idle", flush=True)
    orders = Orders()
    buyer = threading.Thread(target=orders.run)
    buyer.start()
    stack.callback(buyer.join)
    stack.callback(orders.stopping.set)
    statuses = []
    for number in range(options.cuts):
        after, flowing, told = cut_once(hosts, orders, database, receiver)
        statuses += after
        print(f"{mode}: cut {number + 1}: {sum(status >= 500 for status in after)} of {len(after)} orders failed, all "
              f"had ended after {flowing:.0f} s, the receiver knew after {told:.0f} s", flush=True)
    orders.stopping.set()
    buyer.join()
    books.SERVERS[folder] = database
    books.wait_until_they_add_up(folder, LIMIT)
    completed = len(books.completed(folder))
    assert completed > len(orders.done) / 2, f"only {completed} of {len(orders.done)} orders were completed"
    messages = [alert["annotations"].get("summary") for post in receiver.posts for alert in post.json["alerts"]
                if alert["status"] == "firing"]
    print(f"{mode}: {sum(status >= 500 for status in statuses)} of {len(statuses)} orders after a cut failed; the "
          f"books add up with {completed} orders; messages: {messages}", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("binaries", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--cuts", type=int, default=5)
    parser.add_argument("--mode", choices=("sync", "events"))
    parser.add_argument("--skip-unless")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if (options.skip_unless and options.skip_unless not in os.environ) or os.getuid() != 0:
        sys.exit(running.SKIPPED)
    if options.inside:
        with contextlib.ExitStack() as stack:
            drill(stack, options, options.mode)
        return
    for mode in [options.mode] if options.mode else ["sync", "events"]:
        subprocess.run(["unshare", "--net", sys.executable, "-B", *sys.argv, "--inside", "--mode", mode], check=True)


if __name__ == "__main__":
    main()
