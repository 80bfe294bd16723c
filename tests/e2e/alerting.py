# SPDX-License-Identifier: Apache-2.0
"""A standalone collector with alert settings, and a local server that stands in for the receivers."""

import dataclasses
import http.server
import json
import subprocess
import threading
import time
import urllib.parse
from typing import Any

import running
import standalone
from running import LIMIT_SECONDS, wait_until

QUICK_ROUTE = {"group_wait": "0s", "group_interval": "100ms"}


@dataclasses.dataclass
class Post:
    path: str
    query: dict[str, str]
    headers: dict[str, str]
    json: Any
    time: float = dataclasses.field(default_factory=time.monotonic, compare=False)


class MockReceiver(http.server.ThreadingHTTPServer):
    """Records every POST. A path's `responses` are used up in order; after that, it succeeds as each bot would."""

    def __init__(self, address: str = "127.0.0.1") -> None:
        super().__init__((address, 0), MockHandler)
        self.url = f"http://{address}:{self.server_port}"
        self.posts: list[Post] = []
        self.responses: dict[str, list[tuple[int, str]]] = {}
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def at(self, path: str) -> list[Post]:
        return [post for post in list(self.posts) if post.path == path]

    def wait(self, path: str, count: int = 1) -> Post:
        wait_until(f"{count} posts to {path}", lambda: len(self.at(path)) >= count)
        return self.at(path)[count - 1]


class MockHandler(http.server.BaseHTTPRequestHandler):
    server: MockReceiver

    def do_POST(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        planned = self.server.responses.get(url.path)
        status, text = planned.pop(0) if planned else (200, '{"errcode":0,"code":0}')
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.server.posts.append(Post(url.path, dict(urllib.parse.parse_qsl(url.query)), headers, body))
        self.send_response(status)
        self.send_header("content-length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass


def skerry(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([standalone.binary("skerry"), *words], capture_output=True, text=True, check=False,
                          env=standalone.environment(), timeout=LIMIT_SECONDS)


class Alerting(standalone.Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.receiver = self.enterContext(MockReceiver())

    def webhook(self) -> list[dict[str, Any]]:
        return [{"name": "team", "webhook_configs": [{"url": self.receiver.url + "/hook"}]}]

    def launch(self, **alerts: object) -> standalone.Program:
        project = self.folder / "skerry.yaml"
        settings = {"evaluation_interval": "50ms", "route": QUICK_ROUTE} | alerts
        project.write_text(json.dumps({"telemetry": {"alerts": settings}}))
        anywhere = "127.0.0.1:0"
        return self.start(standalone.binary("skerry"), "collector", str(project), "--data", str(self.folder / "data"),
                          "--listen", anywhere, "--listen-http", anywhere, "--listen-query", anywhere)

    def collector(self, **alerts: object) -> standalone.Program:
        """Its `url` is the query port."""
        program = self.launch(**alerts)
        program.url, program.admin = program.wait_for(r"query (http://127\.0\.0\.1:\d+).*admin (\S+)\n").groups()
        return program

    def post_alerts(self, url: str, *alerts: dict[str, Any]) -> None:
        answer = running.request(url, "POST", "/api/v2/alerts", list(alerts))
        self.assertEqual(answer.status, 200, answer.body)
