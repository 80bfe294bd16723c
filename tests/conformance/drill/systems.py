# SPDX-License-Identifier: Apache-2.0
"""The systems of the drill, with default settings and one receiver, and the users who visit them."""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import http.client
import http.server
import itertools
import json
import os
import pathlib
import random
import resource
import sqlite3
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path += [str(ROOT / "tests/e2e"), str(ROOT / "tests/conformance/tls")]

import authority  # noqa: E402
import on_events  # noqa: E402
import postgres_server  # noqa: E402
import running  # noqa: E402
from alerting import MockReceiver  # noqa: E402
from running import Process, wait_until  # noqa: E402

PACKAGES = ROOT / "build/peers/drill"
SHOP = {"user": "users", "inventory": "inventory", "payment": "accounts", "points": "points", "logistics": "shipments",
        "order": "orders"}
VISITS_PER_SECOND = 2.2
MAX_USERS = 128
SLOW_SECONDS = 1
# A user gives up on a response after the first, and expects an accepted order to be complete after the second.
PATIENCE_SECONDS, ORDER_SECONDS = 15, 5
SEARCH_PRODUCTS = 60
one_start_at_a_time = threading.Lock()


def let_pass(seconds: float) -> None:
    time.sleep(max(seconds, 0))  # tidy: allow(sleep) the drill measures what happens in a given time


def sqlite(path: pathlib.Path) -> contextlib.closing[sqlite3.Connection]:
    return contextlib.closing(sqlite3.connect(path, timeout=running.LIMIT_SECONDS, isolation_level=None))


def parse_options(parser: argparse.ArgumentParser) -> argparse.Namespace:
    """Adds the options that both tests have."""
    parser.add_argument("--logs", type=pathlib.Path, help="keep each system's output, messages and visits here")
    parser.add_argument("--skip-unless", metavar="VARIABLE", help="do nothing unless this variable is set")
    options = parser.parse_intermixed_args()
    if options.skip_unless and not os.environ.get(options.skip_unless):
        print("skipped: the drill takes half an hour; run ./dev conformance drill")
        sys.exit(running.SKIPPED)
    if not PACKAGES.exists():
        parser.error(f"run: python3 -m pip install --target {PACKAGES} -r {HERE}/requirements.txt")
    options.binaries = options.binaries.resolve()
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    return options


class Partner(http.server.ThreadingHTTPServer):
    """Another company's API, which the platform does not supervise."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), PartnerHandler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.delay, self.status = 0.0, 200
        self.tls: ssl.SSLContext | None = None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def present(self, certificate: str, key: str) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.tls = tls

    def finish_request(self, request: Any, address: Any) -> None:
        # A caller hangs up if it has waited too long, or distrusts the certificate.
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, True) if self.tls else request as connection:
            super().finish_request(connection, address)


class PartnerHandler(http.server.BaseHTTPRequestHandler):
    server: Partner
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        let_pass(self.server.delay)
        body = b'{"USD": 1.25}' if self.server.status == 200 else b'{"error": "refused"}'
        self.send_response(self.server.status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@dataclasses.dataclass
class Visit:
    kind: str
    time: float
    harm: str  # empty if the user was content


class Users:
    """Visits arrive at a steady `rate`, however long the earlier ones take. `mix` has the share of each kind."""

    def __init__(self, gateway: str, mix: list[str]) -> None:
        self.gateway, self.mix, self.rate = gateway, mix, VISITS_PER_SECOND
        self.stars = ["five"]
        self._visits: list[Visit] = []
        self._random = random.Random(1)

    @contextlib.contextmanager
    def visiting(self) -> Iterator[None]:
        done = threading.Event()

        def arrive() -> None:
            while not done.is_set():
                for kind in self._random.sample(self.mix, len(self.mix)):
                    if not done.wait(1 / (self.rate or 1)) and self.rate:
                        pool.submit(self.visit, kind)

        with concurrent.futures.ThreadPoolExecutor(MAX_USERS) as pool:
            arrivals = pool.submit(arrive)
            try:
                yield
            finally:
                done.set()
                arrivals.result()

    def visits(self, kind: str = "", begin: float = 0, end: float = float("inf")) -> list[Visit]:
        """The finished visits that began in this time, oldest first."""
        found = [one for one in list(self._visits) if kind in ("", one.kind) and begin <= one.time < end]
        return sorted(found, key=lambda one: one.time)

    def assert_served(self) -> None:
        """A busy machine may make a visit slow, but in a healthy system hardly any fails."""
        visits = self.visits()
        failed = [one for one in visits if one.harm not in ("", "slow")]
        assert visits and len(failed) <= len(visits) / 50, f"{len(failed)} of {len(visits)} visits failed: {failed[:5]}"

    def visit(self, kind: str) -> None:
        begun = time.monotonic()
        self._visits.append(Visit(kind, begun, self.harm_of(kind)))

    def harm_of(self, kind: str) -> str:
        user, sku = f"u{self._random.randint(1, 20)}", self._random.choice(["SKU-1929", "SKU-0114", "SKU-0428"])
        path = {"order": "/api/orders", "product": f"/api/inventory/{sku}", "account": f"/api/accounts/{user}",
                "review": f"/api/reviews/stars/{self._random.choice(self.stars)}", "home": "/store/home",
                "quote": "/store/quote", "search": "/api/search?q=tea", "page": "/?q=blanket",
                "dollars": "/api/search?q=pan&currency=USD"}[kind]
        body = {"user_id": user, "items": [{"sku": sku, "quantity": 1}]} if kind == "order" else None
        begun = time.monotonic()
        try:
            answer = running.request(self.gateway, "POST" if body else "GET", path, body, timeout=PATIENCE_SECONDS)
            is_slow = time.monotonic() - begun > SLOW_SECONDS
            if body and answer.status == 201 and answer.json["status"] != "completed":
                let_pass(ORDER_SECONDS)
                answer = running.request(self.gateway, "GET", answer.headers["location"], timeout=PATIENCE_SECONDS)
        except (OSError, http.client.HTTPException) as error:
            return type(error).__name__
        if answer.status >= 300:
            return str(answer.status)
        if body and answer.json["status"] != "completed":
            return answer.json["status"]
        return "partial" if kind == "search" and answer.json["partial"] else "slow" if is_slow else ""


class System(contextlib.ExitStack):
    """One `skerry dev`, from `start` to the end of the `with` block. `set_up` is `shop` or `search`."""

    def __init__(self, name: str, options: argparse.Namespace) -> None:
        super().__init__()
        self.name, self.binaries, self.logs = name, options.binaries, options.logs
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="skerry-drill-")))
        self.data = self.folder / "data"
        self.receiver = self.enter_context(MockReceiver())
        self.partner = self.enter_context(Partner())
        self.postgres = postgres_server.PostgresServer()
        self.authority = authority.Authority(self.folder)
        self.project: dict[str, Any] = {"telemetry": {"alerts": {"receivers": [
            {"name": "team", "webhook_configs": [{"url": self.receiver.url + "/hook"}]}]}}}
        self.arguments: list[str | pathlib.Path] = [self.folder / "skerry.yaml"]
        self.launcher: list[str | pathlib.Path] = []
        self.variables = running.clean_environment()
        self.warm_up: Callable[[], object] = lambda: None

    def start(self, set_up: Callable[["System"], list[str]]) -> None:
        with one_start_at_a_time:
            mix = set_up(self)
            (self.folder / "skerry.yaml").write_text(json.dumps(self.project))
            self.dev = self.enter_context(Process([*self.launcher, self.binaries / "skerry", "dev", *self.arguments,
                                                   "--ports", "auto", "--data", self.data],
                                                  limit=3 * running.LIMIT_SECONDS, env=self.variables))
            self.callback(self.keep, "log", self.dev.output)
            self.callback(self.keep, "posts", lambda: json.dumps([one.json for one in self.receiver.posts], indent=1))
            self.dev.wait_for("(?m)^ready in ")
            self.warm_up()
        self.endpoints = json.loads((self.data / "endpoints.json").read_text())
        self.users = Users(self.endpoints["gateway"], mix)
        self.dev.wait_until("every kind of visit succeeds",
                            lambda: all(self.users.harm_of(kind) in ("", "slow") for kind in set(mix)), interval=1)
        self.callback(self.keep, "visits", lambda: "".join(f"{one}\n" for one in self.users.visits()))
        self.enter_context(self.users.visiting())

    def keep(self, ending: str, text: Callable[[], str]) -> None:
        if self.logs:
            self.logs.mkdir(parents=True, exist_ok=True)
            (self.logs / f"{self.name}.{ending}").write_text(text())

    def ctl(self, *words: str) -> str:
        done = subprocess.run([self.binaries / "skerry", "ctl", *words, "--data", self.data], text=True, check=False,
                              capture_output=True, env=self.variables, timeout=5 * running.LIMIT_SECONDS)
        assert done.returncode == 0, done
        return done.stdout

    def configure(self, service: str, **document: object) -> None:
        running.etcdctl(self.endpoints["etcd"], "put", f"/skerry/config/public/shop/{service}", json.dumps(document))

    def instances(self, service: str) -> list[dict[str, Any]]:
        path = f"/api/project/services/{service}"
        return list(running.request(self.endpoints["dashboard"], "GET", path).json["instances"])

    def install(self, name: str, program: str) -> str:
        """Writes a program of this system's own, which a fault can replace."""
        path = self.folder / name
        path.unlink(missing_ok=True)
        path.write_text(f'#!/bin/sh\nexec "{self.binaries / program}" "$@"\n')
        path.chmod(0o755)
        return str(path)

    def add(self, prefix: str, name: str, **service: object) -> None:
        self.project.setdefault("services", []).append({"name": name} | service)
        self.project.setdefault("gateway", {"routes": []})["routes"].append({"path_prefix": prefix, "service": name})

    def wait_until_content(self, kind: str, limit: float) -> None:
        """Until so many visits in a row, all begun from now on, have gone well."""
        begin, count = time.monotonic(), 12

        def is_content() -> bool:
            harms = [one.harm for one in self.users.visits(kind, begin)][-count:]
            return harms == [""] * count

        wait_until(f"{count} good visits of the kind {kind}", is_content, limit, interval=1)


def shop(system: System, mode: str = "sync", python: bool = False, reviews: bool = False, postgres: bool = False,
         small_disk: bool = False) -> list[str]:
    """Returns the mix of visits, as `search` does."""
    mix = ["order", "order", "product", "account"]
    for name, path in SHOP.items():
        more = {"inventory": {"instances": 2}, "order": {"config": {"mode": mode}}}.get(name, {})
        system.add(f"/api/{path}", name, program=system.install(name, f"shop-{name}"), **more)
    if mode == "events":
        system.warm_up = lambda: on_events.wait_for_copies(system)
    if python:
        flask = [sys.executable, "-B", str(HERE / "storefront.py")]
        variables = {"PYTHONPATH": str(PACKAGES), "PARTNER": f"http://{system.partner.address}/rates"}
        system.add("/ads", "ads", command=[*flask, "ads"], env=variables)
        system.add("/store", "storefront", instances=2, env=variables, limits={"open_files": 128},
                   command=[sys.executable, str(PACKAGES / "bin/opentelemetry-instrument"), *flask, "storefront"])
        mix = ["order", "order", "product", "home", "home", "home", "quote", "quote"]
    if reviews:
        system.add("/api/reviews", "reviews", program="e2e-reviews")
        mix += ["review", "review"]
    if postgres:
        system.project["platform"] = {"database": system.enter_context(system.postgres).url}
    if small_disk:
        volume = system.data / "services/payment"
        volume.mkdir(parents=True)
        system.launcher = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                           'mount -t tmpfs -o size=32m none "$0" && exec "$@"', volume]
    return mix


def search(system: System) -> list[str]:
    """The example's own project file. Its two stand-ins run outside the platform, as the real ones would."""
    assert "SEARCH_MODEL" in os.environ, "set SEARCH_MODEL to the folder that examples/search/find_model.py prints"
    with open(ROOT / "examples/shop/data/products.jsonl") as products:
        (system.folder / "products").write_text("".join(itertools.islice(products, SEARCH_PRODUCTS)))
    system.partner.present(*system.authority.issue("partner", "partner"))
    system.variables |= {"SEARCH_STATE": str(system.folder), "SEARCH_PASSWORD": system.postgres.password,
                         "SEARCH_PRODUCTS": str(system.folder / "products")}
    variables = {"SKERRY_DATABASE": system.enter_context(system.postgres).url, "SSL_CERT_FILE": system.authority.ca,
                 "SEARCH_RATES": f"https://{system.partner.address}/rates"}
    system.project["services"] = [{"name": "postgres", "remove": True}, {"name": "partner", "remove": True},
                                  {"name": "catalogue", "depends_on": ["index"], "env": variables}]
    system.arguments = [ROOT / "examples/search/skerry.yaml", "--overlay", system.folder / "skerry.yaml"]

    def indexed(file: pathlib.Path) -> int:
        with sqlite(file) as shard:
            return int(shard.execute("select count(*) from vectors").fetchone()[0])

    system.warm_up = lambda: system.dev.wait_until("all products are indexed", lambda: sum(
        map(indexed, system.data.glob("services/index/slot-*/*.db"))) == SEARCH_PRODUCTS, interval=0.5)
    return ["search", "search", "page", "dollars", "dollars"]
