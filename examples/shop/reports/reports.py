# SPDX-License-Identifier: Apache-2.0
"""The shop's sales report: a Python service behind `skerry sidecar`, with the standard library only.

The sidecar delivers the events of shop.orders to POST /events, with their protobuf data as JSON. GET /api/reports/sales
returns the revenue by customer.
"""

import contextlib
import json
import os
import pathlib
import sqlite3
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

SIDECAR = os.environ["SKERRY_SIDECAR_URL"]
DATABASE = pathlib.Path(os.environ.get("SKERRY_DATA", ".skerry/reports")) / "reports.db"
STATES = {"shop.OrderCompleted": "completed", "shop.OrderCancelled": "cancelled"}
MAX_CUSTOMERS = 100
# The sidecar is on loopback, so a proxy in the environment does not apply.
CLIENT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


@contextlib.contextmanager
def transaction() -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect(DATABASE, timeout=30)) as db, db:
        db.row_factory = sqlite3.Row
        yield db


def customer_name(user_id: str, trace: dict[str, str]) -> str:
    """Asks the C++ service `user`. The sidecar finds an instance and retries; the headers continue the trace."""
    url = f"{SIDECAR}/call/user/api/users/{urllib.parse.quote(user_id, safe='')}"
    try:
        with CLIENT.open(urllib.request.Request(url, headers=trace)) as response:
            return str(json.load(response)["name"])
    except urllib.error.HTTPError as error:
        if error.code == 404:
            return user_id
        raise


def record(event_type: str, order: dict[str, Any], trace: dict[str, str]) -> None:
    """An event may arrive twice, so each statement can be repeated."""
    if event_type == "shop.OrderAccepted":
        row = (order["orderId"], order["userId"], customer_name(order["userId"], trace), int(order["totalCents"]))
        with transaction() as db:
            db.execute("insert into orders (id, user_id, name, cents) values (?1, ?2, ?3, ?4) "
                       "on conflict (id) do update set user_id = ?2, name = ?3, cents = ?4", row)
    elif event_type in STATES:
        with transaction() as db:
            db.execute("insert into orders (id, state) values (?1, ?2) on conflict (id) do update set state = ?2",
                       (order["orderId"], STATES[event_type]))


def sales() -> dict[str, Any]:
    with transaction() as db:
        states = db.execute("select state, count(*) from orders group by state").fetchall()
        customers = db.execute(
            "select user_id, max(name) as name, count(*) as orders, sum(cents) as revenue_cents from orders "
            "where state = 'completed' and user_id is not null group by user_id order by revenue_cents desc limit ?",
            (MAX_CUSTOMERS,)).fetchall()
    return {"orders": {state: count for state, count in states}, "customers": [dict(row) for row in customers]}


class Reports(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        path = urllib.parse.urlsplit(self.path).path
        if path == "/api/reports/sales":
            self.respond(200, sales())
        else:
            self.respond(200 if path == "/health" else 404, {})

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if self.path != "/events":
            return self.respond(404, {})
        trace = {name: self.headers[name] for name in ("traceparent", "tracestate", "baggage") if name in self.headers}
        try:
            record(self.headers["ce-type"], json.loads(body), trace)
        except (KeyError, TypeError, ValueError) as error:
            # Not retried: the event becomes a dead letter.
            return self.respond(400, {"error": f"malformed event: {error!r}"})
        except (OSError, sqlite3.Error) as error:
            return self.respond(503, {"error": str(error)})
        self.respond(200, {})

    def respond(self, status: int, document: dict[str, Any]) -> None:
        body = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """The sidecar traces and counts the requests."""


class Server(ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    DATABASE.parent.mkdir(parents=True, exist_ok=True)
    with transaction() as schema:
        schema.execute("create table if not exists orders (id text primary key, user_id text, name text, "
                       "cents integer, state text not null default 'accepted')")
    Server((os.environ["HOST"], int(os.environ["PORT"])), Reports).serve_forever()
