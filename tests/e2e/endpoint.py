# SPDX-License-Identifier: Apache-2.0
"""An HTTP endpoint in the test's process that records what triggers deliver."""

import dataclasses
import http.server
import threading
import time
from collections.abc import Callable

import running


@dataclasses.dataclass
class Delivery:
    path: str
    headers: dict[str, str]
    body: bytes
    time: float


class Endpoint(http.server.ThreadingHTTPServer):
    """`respond` returns the answer to a delivery, or None to close the connection without one."""

    request_queue_size = 128

    def __init__(self, respond: Callable[[Delivery], running.Answer | None] | None = None, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.respond = respond or (lambda _: running.Answer(204, {}, b""))
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.deliveries: list[Delivery] = []

    def __enter__(self) -> "Endpoint":
        threading.Thread(target=self.serve_forever, args=(running.BETWEEN_LOOKS_SECONDS,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def wait_for(self, count: int, path: str = "/") -> list[Delivery]:
        """The deliveries to the path, once there are at least `count`."""

        def enough() -> list[Delivery] | None:
            found = [delivery for delivery in self.deliveries if delivery.path == path]
            return found if len(found) >= count else None

        return list(running.wait_until(f"{count} deliveries to {path}", enough))


class Handler(http.server.BaseHTTPRequestHandler):
    server: Endpoint

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        delivery = Delivery(self.path, dict(self.headers), body, time.monotonic())
        self.server.deliveries.append(delivery)
        answer = self.server.respond(delivery)
        if answer is None:
            return
        self.send_response_only(answer.status)
        for name, value in answer.headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(answer.body)
