# SPDX-License-Identifier: Apache-2.0
"""Uses Host as web frameworks do by default: for a list of allowed names, for the origin of forms, and in redirects."""

import http.server
import os


class Site(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path.endswith("/"):
            self.answer(200 if self.headers["host"].startswith("127.0.0.1:") else 400)
        else:
            self.answer(308, f"http://{self.headers['host']}{self.path}/")

    def do_POST(self) -> None:
        self.answer(200 if self.headers["origin"] == "http://" + self.headers["host"] else 403)

    def answer(self, status: int, location: str = "") -> None:
        self.send_response(status)
        if location:
            self.send_header("location", location)
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Site).serve_forever()
