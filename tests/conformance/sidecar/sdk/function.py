# SPDX-License-Identifier: Apache-2.0
"""Sends and receives events with the CloudEvents SDK for Python; see cloudevents_test.py."""

import datetime
import http.server
import json
import os
import urllib.request
from typing import Any

from cloudevents.core.bindings import http as binding
from cloudevents.core.v1.event import CloudEvent

DATA: dict[str, tuple[str, Any]] = {
    "json": ("application/json", {"name": "Zoë", "items": [1, 2.5]}),
    "text": ("text/plain", "plain text"),
    "bytes": ("application/octet-stream", bytes([0, 255, 10, 128])),
}
seen: list[dict[str, Any]] = []


def send(url: str, mode: str) -> list[int]:
    statuses = []
    for kind, (content_type, data) in DATA.items():
        event = CloudEvent({"specversion": "1.0", "id": f"python-{mode}-{kind}", "source": "/sdk",
                            "type": f"example.{kind}", "subject": "o1", "note": "50% off €",
                            "time": datetime.datetime(2026, 1, 2, 3, 4, 5, tzinfo=datetime.UTC),
                            "datacontenttype": content_type}, data)
        message = binding.to_binary_event(event) if mode == "binary" else binding.to_structured_event(event)
        with urllib.request.urlopen(urllib.request.Request(url, message.body, message.headers)) as response:
            statuses.append(response.status)
    return statuses


def receive(mode: str, headers: dict[str, str], body: bytes) -> None:
    event = binding.from_http_event(binding.HTTPMessage(headers, body))
    data = event.get_data()
    seen.append({"mode": mode, "id": event.get_id(), "source": event.get_source(), "type": event.get_type(),
                 "subject": event.get_subject(), "note": event.get_extension("note"),
                 "time": event.get_time().timestamp(), "data": list(data) if isinstance(data, bytes) else data})


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        _, action, mode = self.path.split("/")
        if action == "receive":
            receive(mode, dict(self.headers), body)
        answer = json.dumps(send(body.decode(), mode) if action == "send" else seen).encode()
        self.send_response(200)
        self.send_header("content-length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
