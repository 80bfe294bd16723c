# SPDX-License-Identifier: Apache-2.0
"""Python services for the authentication tests."""

import http.server
import json


class Echo(http.server.BaseHTTPRequestHandler):
    """Responds with the request's headers as JSON."""

    def document(self) -> object:
        return dict(self.headers)

    def do_GET(self) -> None:
        body = json.dumps(self.document()).encode()
        self.send_response(200)
        self.send_header("content-type", "text/plain")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass
